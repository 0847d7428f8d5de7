package dashboard

import "github.com/holdfast-ha/holdfast/crm/api"

// setting is what an operator has asked for, with the button that takes it back.
type setting struct {
	api.ManualRule
	Button *button // nil if only the command in Undo does it
}

func settingsOf(rules []api.ManualRule) []setting {
	var out []setting
	for _, m := range rules {
		s := setting{ManualRule: m}
		for _, a := range undoing(m) {
			if a.command() == m.Undo {
				b := a.button()
				s.Button = &b
			}
		}
		out = append(out, s)
	}
	return out
}

func undoing(m api.ManualRule) []action {
	return []action{
		{Do: "cluster-ready"},
		{Do: "node-online", Node: m.Object},
		{Do: "node-ready", Node: m.Object},
		{Do: "start", Resource: m.Object},
		{Do: "ready", Resource: m.Object},
		{Do: "manage", Resource: m.Object},
		{Do: "clear", Resource: m.Object},
		{Do: "clear", Resource: m.Object, Node: m.Node},
	}
}
