package api

import "github.com/holdfast-ha/holdfast/crm/internal/apitypes"

var rollTexts = map[string]routeText{
	"POST /v1/roll": {
		id: "startRoll", summary: "Begin a command or a reboot on one node after the other", body: apitypes.RollRequest{}, answer: apitypes.RollStatus{}, errors: changeErrorsAnd(NoSuch, Invalid),
		more: "The answer comes when the roll is in the log. A dry run says what each node's turn would move or wait for now.",
		try:  `POST /v1/roll {"on":"n[1-2]","command":["apt-get","-y","upgrade"],"drain":true}`,
	},
	"GET /v1/roll": {id: "getRoll", summary: "Get the latest roll", answer: apitypes.RollStatus{}, errors: []Kind{NoSuch}, try: "GET /v1/roll"},
	"GET /v1/roll/output/{node}": {
		id: "getRollOutput", summary: "Get a part of what the latest roll's command has printed on a node", answer: apitypes.RunOutput{}, errors: []Kind{NoSuch},
		params: []param{{name: "offset", kind: "integer", text: "From this byte on."}}, try: "GET /v1/roll/output/n1",
	},
	"POST /v1/roll/{verb}": {
		id: "steerRoll", summary: "Let a stopped roll go on, leave a node out, or end the roll", body: apitypes.SteerRequest{}, answer: apitypes.RollStatus{}, errors: changeErrorsAnd(NoSuch),
		params: []param{{name: "verb", kind: "string", text: "What to do.", values: []string{"resume", "skip", "abort"}}}, try: "POST /v1/roll/abort {}",
	},
}
