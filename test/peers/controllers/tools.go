//go:build tools

package tools

import (
	_ "github.com/kedacore/keda/v2/cmd/operator"
	_ "github.com/stakater/Reloader"
)
