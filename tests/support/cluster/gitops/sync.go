package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	controller = "kustomize-controller"
	group      = "kustomize.toolkit.fluxcd.io"
)

// fluxOptions returns the options of kustomize-controller 1.9 with default flags.
func fluxOptions() ssa.ApplyOptions {
	options := ssa.DefaultApplyOptions()
	options.ExclusionSelector = map[string]string{group + "/reconcile": "disabled", group + "/ssa": "Ignore"}
	options.IfNotPresentSelector = map[string]string{group + "/ssa": "IfNotPresent"}
	options.ForceSelector = map[string]string{group + "/force": "enabled"}
	cleanup := &options.Cleanup
	cleanup.Exclusions = map[string]string{group + "/ssa": "Merge"}
	cleanup.Annotations = []string{"kubectl.kubernetes.io/last-applied-configuration", group + "/checksum", "fluxcd.io/sync-checksum"}
	cleanup.Labels = []string{"fluxcd.io/sync-gc-mark"}
	// The library matches these names as prefixes.
	cleanup.FieldManagers = []ssa.FieldManager{{Name: "kubectl", OperationType: "Apply"}}
	for _, name := range []string{"kubectl", "before-first-apply", controller} {
		cleanup.FieldManagers = append(cleanup.FieldManagers, ssa.FieldManager{Name: name, OperationType: "Update"})
	}
	return options
}

// connect reads only the file in KUBECONFIG, so that a test never reaches the user's default cluster.
func connect() (client.Client, error) {
	path := os.Getenv("KUBECONFIG")
	if path == "" {
		return nil, errors.New("KUBECONFIG is not set: set it to the kubeconfig of a test cluster")
	}
	rules := clientcmd.ClientConfigLoadingRules{ExplicitPath: path}
	file, err := rules.Load()
	if err != nil {
		return nil, err
	}
	config, err := clientcmd.NewDefaultClientConfig(*file, nil).ClientConfig()
	if err != nil {
		return nil, err
	}
	config.QPS = -1 // No client-side rate limit.
	config.UserAgent = controller
	config.WarningHandler = rest.NewWarningWriter(os.Stderr, rest.WarningWriterOptions{Deduplicate: true})
	return client.New(config, client.Options{})
}

func sync() error {
	cluster, err := connect()
	if err != nil {
		return err
	}
	var objects []*object
	if err := eachObject(func(it *object) error { objects = append(objects, it); return nil }); err != nil {
		return err
	}
	poller := polling.NewStatusPoller(cluster, cluster.RESTMapper(), polling.Options{})
	manager := ssa.NewResourceManager(cluster, poller, ssa.Owner{Field: controller, Group: group})
	manager.SetConcurrency(4)
	manager.SetOwnerLabels(objects, "db", "flux-system")
	if err := normalize.UnstructuredList(objects); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	// A failed sync may have applied its earlier stages.
	changes, err := manager.ApplyAllStaged(ctx, objects, fluxOptions())
	if changes != nil {
		for _, change := range changes.Entries {
			fmt.Println(change.Subject, change.Action)
		}
	}
	return err
}
