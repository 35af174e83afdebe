// kubectl on its own. The tests start it a thousand times, and as part of
// ../kubernetes it would initialize the servers' packages each time.
package main

import (
	_ "k8s.io/client-go/plugin/pkg/client/auth" // as in the released kubectl
	"k8s.io/component-base/cli"
	"k8s.io/kubectl/pkg/cmd"
	"k8s.io/kubectl/pkg/cmd/util"
)

func main() {
	// It words its errors itself.
	util.CheckErr(cli.RunNoErrOutput(cmd.NewDefaultKubectlCommand()))
}
