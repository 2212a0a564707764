package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"
	luajson "layeh.com/gopher-json"
)

var healthStatuses = []string{"Healthy", "Progressing", "Suspended", "Degraded", "Missing", "Unknown"}

// restrictedLua has the libraries that Argo CD gives a custom check without useOpenLibs.
func restrictedLua() *lua.LState {
	state := lua.NewState(lua.Options{SkipOpenLibs: true})
	for _, open := range []lua.LGFunction{lua.OpenPackage, lua.OpenBase, lua.OpenTable} {
		state.Push(state.NewFunction(open))
		state.Call(0, 0)
	}
	state.PreloadModule("os", func(state *lua.LState) int {
		full := lua.NewState()
		defer full.Close()
		clock := state.NewTable()
		for _, name := range []string{"time", "date"} {
			function := full.GetField(full.GetGlobal("os"), name).(*lua.LFunction)
			clock.RawSetString(name, state.NewFunction(function.GFunction))
		}
		state.Push(clock)
		return 1
	})
	return state
}

func argocd(script string, it *object) error {
	state := restrictedLua()
	defer state.Close()
	encoded, err := it.MarshalJSON()
	if err != nil {
		return err
	}
	obj, err := luajson.Decode(state, encoded)
	if err != nil {
		return err
	}
	state.SetGlobal("obj", obj)
	// Argo CD has the same time limit.
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	state.SetContext(ctx)
	if err := state.DoFile(script); err != nil {
		return err
	}
	result, err := luajson.Encode(state.Get(-1))
	if err != nil {
		return err
	}
	var health struct{ Status, Message string }
	if json.Unmarshal(result, &health) != nil || !slices.Contains(healthStatuses, health.Status) {
		return fmt.Errorf("%s returned %s: expected a table with a status of %v and an optional message", script, result, healthStatuses)
	}
	fmt.Printf("%s: %s\n", health.Status, strings.ReplaceAll(health.Message, "\n", `\n`))
	return nil
}
