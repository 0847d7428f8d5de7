package api

var shutdownTexts = map[string]routeText{
	"POST /v1/cluster/stop": {
		id: "stopCluster", summary: "Stop all resources and all daemons", body: ShutdownRequest{}, answer: Change{}, errors: changeErrorsAnd(Unsafe),
		more: "The answer comes when all nodes have left, and the daemons end after it. `held` names what may still run. `cancel` takes back a stop that is under way.",
		try:  "POST /v1/cluster/stop?dry-run=1 {}",
	},
}
