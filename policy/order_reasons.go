package policy

// because notes that an action is needed, or not possible, for the sake of
// another one. An action keeps its first reason, and the text costs memory: it is
// made only for that.
func (a *action) because(flag actFlags, other *action) {
	if a.reason != nil || a.is(actProbe) {
		return
	}
	object := ""
	switch {
	case other.rsc != nil:
		object = other.rsc.id
	case other.node != nil:
		object = other.node.name
	}
	rule, text := "blocked-by", ""
	switch {
	case flag == actMigratable:
		text = object + " cannot migrate"
	case flag == actRunnable || !other.runnable():
		text = object + " cannot " + other.deed()
	default:
		rule, text = "requires", object+" has to "+other.deed()
	}
	if object == "" {
		text = "what must come before it cannot happen"
		if flag == actOptional {
			text = "something else needs it"
		}
	}
	a.reason = &Reason{Rule: rule, Object: object, Text: text}
}

// deed says in words what an action does with its object. The events around an operation of a clone that
// is notified stand for that operation.
func (a *action) deed() string {
	task := a.task
	if about := a.special().notify; about != nil && a.is(actPseudo) {
		task = about.task
	}
	switch foldBack(task) {
	case TaskStart:
		return "start"
	case TaskStop:
		return "stop"
	case TaskPromote:
		return "be promoted"
	case TaskDemote:
		return "be demoted"
	case TaskMigrateTo, TaskMigrateFrom:
		return "migrate"
	case TaskMonitor:
		return "be probed"
	case "stonith":
		deed := "be fenced"
		if a.special().fenceOp == TaskOn {
			deed = "be unfenced"
		}
		if a.reason != nil {
			deed += ": " + a.reason.Text
		}
		return deed
	case TaskShutdown:
		return "leave"
	case TaskNotify:
		return "be notified"
	case TaskReload, "reload-agent":
		return "take over its parameters"
	case TaskDelete, TaskLRMDelete:
		return "be forgotten"
	case TaskClearFailCount:
		return "have its failures forgotten"
	case TaskCancel:
		return "have a monitor ended"
	}
	return a.task
}
