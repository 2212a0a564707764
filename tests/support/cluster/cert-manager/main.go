// Runs the controllers of cert-manager that the chart group0-cluster needs: those for certificates,
// and for self-signed and CA issuers. It works on the cluster of KUBECONFIG until it is ended.
//
// cert-manager does not publish its own main program as a Go module, so this one starts the
// controllers. It has no webhook and no leader election.
package main

import (
	"context"
	"log"
	"os"

	"github.com/cert-manager/cert-manager/pkg/controller"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/selfsigned"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/selfsigned"
)

func main() {
	ctx := context.Background()
	options := controller.ContextOptions{Kubeconfig: os.Getenv("KUBECONFIG"), KubernetesAPIQPS: 20, KubernetesAPIBurst: 50}
	factory, err := controller.NewContextFactory(ctx, options)
	check(err)
	ended := make(chan error)
	// Each of the imported packages has registered its controller.
	for _, create := range controller.Known() {
		created, err := create(factory)
		check(err)
		go func() { ended <- created.Run(1, ctx) }()
	}
	shared, err := factory.Build()
	check(err)
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	log.Fatal("a controller has ended: ", <-ended)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
