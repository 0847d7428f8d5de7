package lab

import (
	"errors"
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// fail makes an error that says how it differs from others.
func fail(k api.Kind, format string, args ...any) *api.Error {
	return &api.Error{Kind: k, Message: fmt.Sprintf(format, args...)}
}

// asError finds the kind of an error.
func asError(err error) *api.Error {
	if known, ok := errors.AsType[*api.Error](err); ok {
		return known
	}
	return fail(api.Internal, "%v", err)
}

func notRoot() error { return fail(api.Privilege, "labs are for root: use sudo") }

// named is the flag that a command needs to mean a lab.
func named(lab string) string {
	if lab == DefaultName {
		return ""
	}
	return " --name " + lab
}
