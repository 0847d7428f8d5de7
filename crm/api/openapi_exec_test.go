package api

import "github.com/holdfast-ha/holdfast/crm/internal/fleet/errand"

var execTexts = map[string]routeText{
	"POST /v1/exec": {
		id: "runCommand", summary: "Run a command on nodes", body: errand.Run{}, answer: errand.Progress{}, lines: true, errors: []Kind{NoSuch, NotApplicable},
		more: "The first line names the nodes. Their output follows as it comes, and for each node one outcome. Closing the connection ends the command. " +
			"It needs no quorum. The `fleet` block can allow single commands to local users with the role `look`.",
		try: `POST /v1/exec {"on":"n1","command":["true"]}`,
	},
	"POST /v1/exec/get": {
		id: "getFile", summary: "Read a file of nodes", body: errand.Get{}, answer: errand.Progress{}, lines: true, errors: []Kind{NoSuch, NotApplicable},
		more: "The answer is that of a command which prints the file. A node's file is whole only if its outcome is `ok`.",
		try:  `POST /v1/exec/get {"on":"n1","path":"/etc/os-release"}`,
	},
	"POST /v1/exec/put": {
		id: "putFile", summary: "Write a file on nodes", body: errand.Put{}, answer: errand.Progress{}, lines: true, errors: []Kind{NoSuch, NotApplicable},
		more: "The JSON stands on the first line of the body, and the bytes of the file follow it. Each node has the old file or the new one. The answer is that of a command.",
		try:  `POST /v1/exec/put {"on":"n1","path":"/dev/null/motd","size":0,"sum":"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"}`,
	},
}
