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
	rule, which, text := "blocked-by", Case(""), ""
	switch {
	case flag == actMigratable:
		text = object + " cannot migrate"
	case flag == actRunnable || !other.runnable():
		text = object + " cannot " + other.deed()
	default:
		rule, text = "requires", object+" has to "+other.deed()
		if task := Case(other.subjectTask()); object != "" && (task == CaseStart || task == CaseStop || task == CasePromote || task == CaseDemote) {
			which = task
		}
	}
	if object == "" {
		text = "an action that must precede it cannot run"
		if flag == actOptional {
			text = "another action requires it"
		}
	}
	a.reason = &Reason{Rule: rule, Case: which, Object: object, Text: text}
}

// subjectTask is the task that an action is about. The events around an operation of a clone that
// is notified stand for that operation.
func (a *action) subjectTask() string {
	if about := a.special().notify; about != nil && a.is(actPseudo) {
		return foldBack(about.task)
	}
	return foldBack(a.task)
}

// deed says in words what an action does with its object.
func (a *action) deed() string {
	switch a.subjectTask() {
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
		return "reload its parameters"
	case TaskDelete, TaskLRMDelete:
		return "have its history cleared"
	case TaskClearFailCount:
		return "have its failures cleared"
	case TaskCancel:
		return "have a monitor cancelled"
	}
	return a.task
}
