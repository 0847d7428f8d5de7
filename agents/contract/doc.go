// Package contract is the conformance test suite that every resource agent must pass.
//
// The cluster relies on an agent's results: a successful stop allows another node to start the resource.
// Built-in and external agents therefore run the same tests:
//
//	func TestContract(t *testing.T) {
//		contract.Test(t, contract.Subject{
//			Agent: vip.New(...),
//			New:   func(t *testing.T) agents.Request { ... a fresh, stopped resource ... },
//			Break: func(t *testing.T, req agents.Request) { ... remove it behind its back ... },
//		})
//	}
//
// Each requirement is a subtest; see [Test] for the list. A subtest is skipped, with a reason, if the
// [Subject] cannot simulate the fault that it needs, such as a hang.
package contract
