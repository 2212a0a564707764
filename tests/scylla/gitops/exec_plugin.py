"""An exec plugin for a kubeconfig: exec_plugin.py FOLDER [--setup]

It issues certificates that expire after some seconds. Once FOLDER has the file `token`, it prints that, without an expiry.
"""
import fcntl
import json
import os
import subprocess
import sys
import time
from pathlib import Path

LIFETIME = 30
AUTHORITY = """[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
policy = names
x509_extensions = client
[names]
organizationName = supplied
commonName = supplied
[client]
extendedKeyUsage = clientAuth
"""


def openssl(arguments: str) -> str:
    return subprocess.run(["openssl", *arguments.split()], check=True, capture_output=True, text=True).stdout


def set_up() -> None:
    Path("ca.cnf").write_text(AUTHORITY)
    Path("index").touch()
    key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    openssl(f"req -x509 {key} -subj /CN=authority -keyout ca.key -out ca.crt")
    openssl(f"req {key} -subj /O=system:masters/CN=dba -keyout dba.key -out dba.csr")


def credentials() -> dict[str, str]:
    if Path("token").exists():
        return {"token": Path("token").read_text()}

    expiry = time.time() + LIFETIME
    Path("expiry").write_text(str(expiry))
    end = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(expiry))
    certificate = openssl(f"ca -batch -notext -config ca.cnf -cert ca.crt -keyfile ca.key -in dba.csr -enddate {end}")
    return {"clientCertificateData": certificate, "clientKeyData": Path("dba.key").read_text(),
            "expirationTimestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(expiry))}


if __name__ == "__main__":
    os.chdir(sys.argv[1])
    if "--setup" in sys.argv:
        set_up()
        sys.exit()

    # Each client of a command runs the plugin, and openssl does not lock its index.
    with open("ca.cnf") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        print(json.dumps({"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": credentials()}))
