# The images of a kind node, for machines that cannot pull them; node-image builds them. `base` is
# kind's images/base/Dockerfile with Debian packages instead of downloads. `pods` contains all
# programs that run as pods of the cluster itself, in one image.
FROM group0-kind/debian AS base
COPY files/ /
COPY bin/containerd bin/ctr bin/containerd-shim-runc-v2 /usr/local/bin/
RUN set -e; \
    chmod 0755 /usr/local/bin/* /kind/bin/*; \
    find /lib/systemd/system/sysinit.target.wants -name systemd-tmpfiles-setup.service -delete; \
    rm -f /lib/systemd/system/multi-user.target.wants/* /etc/systemd/system/*.wants/* /lib/systemd/system/local-fs.target.wants/* \
      /lib/systemd/system/sockets.target.wants/*udev* /lib/systemd/system/sockets.target.wants/*initctl* /lib/systemd/system/basic.target.wants/*; \
    echo ReadKMsg=no >> /etc/systemd/journald.conf; \
    : > /etc/machine-id; \
    ln -sf /usr/lib/systemd/systemd /sbin/init; \
    systemctl enable kubelet.service containerd.service undo-mount-hacks.service; \
    systemctl mask systemd-binfmt.service; \
    mkdir -p /etc/kubernetes/manifests /opt/cni/bin; \
    for plugin in host-local loopback ptp portmap; do cp /usr/lib/cni/$plugin /opt/cni/bin/; done; \
    ln -sf /usr/sbin/runc /usr/local/sbin/runc; \
    ctr oci spec | jq '.hooks.createContainer += [{"path": "/kind/bin/mount-product-files.sh"}] | del(.process.rlimits)' > /etc/containerd/cri-base.json; \
    # crictl cannot be built from a Go module, so this is a stand-in. kind only lists images with
    # it; without an answer it would load each image again.
    printf '#!/bin/sh\n[ "$1" = images ] && exec ctr -n k8s.io images ls\n' > /usr/local/bin/crictl; \
    chmod 0755 /usr/local/bin/crictl; \
    # Without CAP_SYS_RESOURCE, no OOM score can be lower than containerd's own, and no pod would
    # start.
    sed -i 's/restrict_oom_score_adj = false/restrict_oom_score_adj = true/' /etc/containerd/config.toml
ENV container=docker
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/local/bin/entrypoint", "/sbin/init"]

# The Debian programs that these pods need, with their libraries. Packaged Go programs need libraries, too.
FROM base AS userland
COPY bin/etcd bin/kube-proxy /tmp/
RUN set -e; \
    mkdir -p /out/usr/local/bin /out/bin /out/tmp /out/etc; \
    programs="/usr/sbin/iptables /usr/sbin/ip6tables /usr/sbin/iptables-save /usr/sbin/ip6tables-save /usr/sbin/iptables-restore \
      /usr/sbin/ip6tables-restore /usr/sbin/conntrack /usr/sbin/nft $(echo /usr/lib/*/xtables/*.so)"; \
    tar -ch $programs $(ldd $programs /tmp/etcd /tmp/kube-proxy | grep -o '/[^ ]*\.so[^ :]*' | sort -u) 2>/dev/null | tar -x -C /out; \
    cp /bin/busybox /out/bin/; \
    for applet in sh mkdir rm sleep; do ln -s busybox /out/bin/$applet; done; \
    ln -s /start /out/usr/local/bin/etcd; \
    echo root:x:0:0:root:/root:/bin/sh > /out/etc/passwd; \
    echo hosts: files dns > /out/etc/nsswitch.conf; \
    printf '%s\n' '.:53 {' errors health ready 'kubernetes cluster.local in-addr.arpa ip6.arpa' '}' > /out/Corefile; \
    chmod 1777 /out/tmp

FROM scratch AS pods
COPY --from=userland /out/ /
COPY start-pod /start
COPY bin/etcd /opt/
COPY bin/kube-* bin/coredns bin/kindnetd bin/local-path-provisioner /usr/local/bin/
ENV PATH=/usr/local/bin:/usr/sbin:/bin
ENTRYPOINT ["/start"]
