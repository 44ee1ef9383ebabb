//go:build tools

// Package tools names the command that is built from this module, so that go.mod keeps what it needs.
package tools

import (
	_ "github.com/cometbft/cometbft/cmd/cometbft"
)
