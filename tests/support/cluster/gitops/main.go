// Command gitops applies and judges Kubernetes objects with the libraries of Flux, kstatus and Argo CD.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
)

type object = unstructured.Unstructured

func main() {
	var err error
	switch args := os.Args[1:]; {
	case len(args) == 1 && args[0] == "sync":
		err = sync()
	case len(args) == 1 && args[0] == "kstatus":
		err = eachObject(kstatus)
	case len(args) == 2 && args[0] == "argocd":
		err = eachObject(func(it *object) error { return argocd(args[1], it) })
	default:
		fmt.Fprintln(os.Stderr, "usage: gitops sync|kstatus|argocd FILE.lua, with YAML or JSON objects on standard input")
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "gitops:", err)
		os.Exit(1)
	}
}

// eachObject visits the objects on standard input, and the items of lists. Empty input is an error,
// so that a test cannot pass without an object.
func eachObject(visit func(*object) error) error {
	decoder := yaml.NewYAMLOrJSONDecoder(os.Stdin, 4096)
	atEnd := errors.New("standard input contains no object")
	visitItem := func(item runtime.Object) error {
		atEnd = nil
		return visit(item.(*object))
	}
	for {
		var document json.RawMessage
		if err := decoder.Decode(&document); err == io.EOF {
			return atEnd
		} else if err != nil {
			return err
		}
		if len(document) == 0 {
			continue
		}
		decoded, err := runtime.Decode(unstructured.UnstructuredJSONScheme, document)
		if err != nil {
			return err
		}
		if list, isList := decoded.(*unstructured.UnstructuredList); isList {
			err = list.EachListItem(visitItem)
		} else {
			err = visitItem(decoded)
		}
		if err != nil {
			return err
		}
	}
}

func kstatus(it *object) error {
	result, err := status.Compute(it)
	if err == nil {
		fmt.Println(result.Status)
	}
	return err
}
