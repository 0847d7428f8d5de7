package policy

// CheckParameter is the parameter by which a recurring monitor is a health check: the node asks
// the service itself, as the value describes, and not its agent. Failures count as any monitor's.
const CheckParameter = "holdfast_check"

// CheckNotPassed begins the reason of a resource that is degraded because its check keeps failing
// within its grace.
const CheckNotPassed = "its check has not passed yet: "

// Check returns the description of the health check that an operation is, or "".
func (op *Op) Check() string {
	for _, set := range op.Params {
		if text := attr(set.Pairs, CheckParameter); text != "" && op.Name == TaskMonitor {
			return text
		}
	}
	return ""
}

// Role returns the role to which an operation is limited, or "".
func (op *Op) Role() string { return attr(op.Attributes, "role") }
