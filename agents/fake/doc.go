// Package fake provides a resource agent whose resources exist only in memory, for tests and the simulator.
//
// By default it passes the same conformance tests as the real agents. It can be scripted to delay, fail, hang
// or report a false result:
//
//	a := fake.New()
//	a.Script("db", agents.Start, fake.Answer{Delay: 2 * time.Second, Code: agents.ErrGeneric, Reason: "no licence"})
//	a.Break("web", "killed by signal 9", time.Now()) // the next monitor sees it, and so does Watch
//	fmt.Print(a.History())                           // "start db -> error: no licence", …
//
// [Agent.Run] waits in real time (or in the bubble of testing/synctest). A caller with its own clock uses
// [Agent.Begin], which never waits: it returns the operation's duration, and the caller collects the result
// after that time.
//
// Each Agent represents one node and shares no state with other Agents.
package fake
