// Package precheck asks the nodes, before a change is in force, whether its resources could run there.
//
//	[Changes], [Place], [Arriving] ─▶ [Round] ─▶ []Question ─▶ [Machine.Answer] on each node ─▶ [Round.Take] ─▶ findings
//
// Each node also puts the same questions to itself at intervals: [Posts] lists them, and makes faults of the answers.
//
// question.go lists the kinds of questions. The file of each kind has the code that asks, answers and judges it.
//
// The main question is the agent's validate-all, and its answers are judged by what is certain (judge.go). A built-in
// agent tells a parameter that is wrong everywhere (code 6) from what its node lacks (5). Other people's agents also
// say 5 or 6 when their data is on a shared disk that is not mounted yet. So their answer is a warning, unless nothing
// that starts earlier can explain it.
//
// A finding has the level Warn if all may go well, NeedsForce if no node could run the resource as things are, and
// Refuse if none ever could. Its Object is the parameter that it is about.
//
// Secrets stay on their node: questions carry references, and answers are cleaned of the values. Nothing is changed.
package precheck
