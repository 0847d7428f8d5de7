package etcd

import (
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// replacements tell operators what to use instead of a gRPC method and its JSON path.
var replacements = []struct{ method, path, advice string }{
	{"/MemberAdd", "/member/add", "run 'crm cluster token' on a member, then 'crm cluster join' on the new node"},
	{"/MemberRemove", "/member/remove", "use 'crm cluster leave' or 'crm cluster remove'"},
	{"/MemberUpdate", "/member/update", "use 'crm cluster leave', then 'crm cluster join' with the new address"},
	{"/MemberPromote", "/member/promote", "members are promoted automatically; see 'crm cluster status'"},
	{"/Downgrade", "/maintenance/downgrade", "the store has no version of its own; save its data with 'crm cluster backup'"},
}

// notServed refuses a gRPC method or an HTTP request.
func notServed(request string) error {
	advice := "use etcd's v3 API (gRPC, or POST to /v3/), or 'crm kv'"
	for _, r := range replacements {
		if strings.HasSuffix(request, r.method) || strings.HasSuffix(request, r.path) {
			advice = r.advice
		}
	}
	return status.Errorf(codes.Unimplemented, "Holdfast does not serve %.80s: %s", strings.TrimPrefix(request, "/"), advice)
}
