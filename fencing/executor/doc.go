// Package executor carries out fencing operations with real agents on this
// node.
//
// Each call of Run drives one [fencing.Operation], passing it agent results, timer ticks, the target's
// heartbeats and operator confirmations. An operation runs one agent at a time. Different nodes can be fenced
// concurrently, up to the limit set by each device's pcmk_action_limit parameter.
//
// The receipt, which proves that the target was fenced, is passed to [Hooks.Record] once, and nothing is
// powered on until Record returns. Repeating a finished operation only returns its receipt. An agent is
// killed when the context is cancelled or the operation stops needing its result, and Run waits for it to
// exit.
//
// Package fencing decides which devices to use, in which order, and what counts as proof.
//
// Usage:
//
//	ex := executor.New(executor.Config{Agents: agent.DefaultRunner(),
//		Devices: config.Device, Clock: executor.SystemClock{}, Log: log})
//	receipt, err := ex.Run(ctx, spec, beats, executor.Hooks{Record: propose})
package executor
