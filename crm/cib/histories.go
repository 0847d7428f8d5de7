package cib

import "github.com/holdfast-ha/holdfast/policy"

// history reads an <lrm_resource>: what a node remembers of one resource.
func history(e *element) policy.ResourceHistory {
	h := policy.ResourceHistory{
		ID:           e.attr("id"),
		Class:        e.attr("class"),
		Provider:     e.attr("provider"),
		Type:         e.attr("type"),
		Container:    e.attr("container"),
		ShutdownLock: e.attr("shutdown-lock"),
	}
	for _, op := range e.children {
		if op.name == "lrm_rsc_op" {
			h.Ops = append(h.Ops, opRecord(op.attrs))
		}
	}
	return h
}

// opRecord reads the attributes of one remembered operation. Of several with one
// name, which differ in their name spaces, the first counts.
func opRecord(attrs []attribute) policy.OpRecord {
	op := policy.OpRecord{
		CallID: policy.Unset, RC: policy.Unset, Status: policy.Unset, ExpectedRC: policy.Unset, TransitionID: policy.Unset,
		LastChange: policy.Unset, LastRun: policy.Unset,
	}
	for i := len(attrs) - 1; i >= 0; i-- {
		name, value := attrs[i].name, attrs[i].value
		if text := opText(&op, name); text != nil {
			*text = value
		} else if n, absent := opNumber(&op, name); n != nil {
			*n = absent
			if v, ok := integer(value); ok {
				*n = v
			}
		} else if name == "transition-key" {
			key, _ := parseTransitionKey(value)
			op.ExpectedRC = key.expected
		} else if name == "transition-magic" {
			key, ok := parseTransitionMagic(value)
			op.TransitionID, op.Decider, op.MagicOK = key.transition, key.decider, ok
		}
	}
	return op
}

// opText is the field that keeps an attribute as text, or nil.
func opText(op *policy.OpRecord, name string) *string {
	switch name {
	case "id":
		return &op.ID
	case "operation_key":
		return &op.Key
	case "operation":
		return &op.Operation
	case "on_node":
		return &op.OnNode
	case "exit-reason":
		return &op.ExitReason
	case "migrate_source":
		return &op.MigrateSource
	case "migrate_target":
		return &op.MigrateTarget
	case "op-digest":
		return &op.Digest
	case "op-restart-digest":
		return &op.RestartDigest
	case "op-force-restart":
		return &op.RestartParams
	case "op-secure-digest":
		return &op.SecureDigest
	case "op-secure-params":
		return &op.SecureParams
	case "crm_feature_set":
		return &op.FeatureSet
	}
	return nil
}

// opNumber is the field that keeps an attribute as a number, or nil, and what it
// says if the attribute is no number.
func opNumber(op *policy.OpRecord, name string) (field *int64, absent int64) {
	switch name {
	case "interval":
		return &op.IntervalMS, 0
	case "call-id":
		return &op.CallID, policy.Unset
	case "rc-code":
		return &op.RC, policy.Unset
	case "op-status":
		return &op.Status, policy.Unset
	case "last-rc-change":
		return &op.LastChange, policy.Unset
	case "last-run":
		return &op.LastRun, policy.Unset
	case "exec-time":
		return &op.ExecMS, 0
	case "queue-time":
		return &op.QueueMS, 0
	}
	return nil, 0
}
