// Package policy is the cluster's scheduler: it decides where resources should run, and plans the actions
// that get them there.
//
// [Decide] takes a configuration, a status and a time, and returns a plan. It does no I/O, reads no clock,
// starts no goroutine and keeps nothing between calls, so that the plan shown before a commit, the plan that
// is executed, and the plan replayed from history on a laptop are the same plan.
//
// A [Plan] lists the actions and their order, the node chosen for each resource, the reasons for those
// choices, and any actions that are blocked.
//
// The meaning of every option, score and rule is the one that administrators
// know from Pacemaker. Illegal configuration never aborts a decision: each
// problem falls back to a documented default and is listed in Plan.Problems.
// [Check] lists them without a decision.
//
// It never starts a resource that may still be active on a failed node until that node has been fenced.
//
//	plan, err := policy.Decide(policy.Input{Now: now, Config: cfg, Status: st})
//	fmt.Print(plan)
//
// # How a decision is made
//
// Decide (decide.go) builds a model of the cluster and passes it through these
// stages. The prefix of a file's name is its stage:
//
//	read_    reads the configuration: options, nodes, resources, operations
//	status_  reads node states, operation history and fail counts
//	want_    reads the constraints, and adds those that groups and clones imply
//	change_  finds resources that run with outdated parameters
//	place_   assigns resources to nodes and chooses their roles
//	act_     creates the actions that lead to this placement, including fencing
//	order_   orders the actions and works out which are required or blocked
//	out_     turns the remaining actions into a Plan (plan.go), with reasons
//
// The other files serve all stages, or have entry points of their own:
//
//	input_   the types of the configuration and the status
//	model    the model's resources and actions, and their indexes
//	eval_    scores, dates, rules and attribute sets
//	check    [Check] and [Validations]
//	explain  [Explain]
//
// Resources form a tree. Groups, clones, clone instances and bundles have children, and primitives are the
// leaves that agents operate on. Each action belongs to a resource. An ordering between two actions can make
// one of them required or impossible: if a file system cannot start, for example, neither can the database
// that needs it. These effects are propagated until nothing changes. The plan contains the actions that are
// then both required and possible.
package policy
