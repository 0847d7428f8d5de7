package api

import (
	"bytes"
	"io"
	"net/http"
)

// need is what one request asks of a person's rights.
type need struct {
	role Role
}

func nodeNeed(r *http.Request) need {
	switch verb := r.PathValue("verb"); {
	case verb == "fence" || verb == "confirm-off":
		return need{role: RoleAll}
	case dryRun(r):
		return need{role: RoleLook}
	}
	return need{role: RoleOperate}
}

func resourceNeed(r *http.Request) need {
	if dryRun(r) {
		return need{role: RoleLook}
	}
	return need{role: RoleOperate}
}

func planNeed(r *http.Request) need {
	if c, ok := peek[Candidate](r); ok && c.Unchanged {
		return need{role: RoleLook}
	}
	return need{role: RoleConfigure}
}

// peek reads a request's body as its handler will, and leaves it to be read again.
func peek[T any](r *http.Request) (value T, ok bool) {
	var seen bytes.Buffer
	body := r.Body
	r.Body = io.NopCloser(io.TeeReader(body, &seen))
	err := decode(r, &value)
	r.Body = io.NopCloser(io.MultiReader(&seen, body))
	return value, err == nil
}
