package timeline

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/policy"
)

// story reads "SECOND WHAT NODE [RESOURCE…]" between commas. A node is lost after 3 s of silence, ! marks a failure,
// and * the last of its resources as promoted.
func story(text string) (events []history.Event) {
	for line := range strings.SplitSeq(text, ",") {
		words := strings.Fields(line)
		second, _ := strconv.Atoi(words[0])
		at := time.Unix(int64(second), 0)
		task, failed := strings.CutSuffix(words[1], "!")
		e := history.Event{At: at, Ordered: at, Kind: history.Resource, Task: task, Failed: failed, Node: words[2], Resource: strings.Join(words[3:], " "), What: strings.Join(words[1:], " ")}
		switch task {
		case "lost":
			e = history.Event{At: at, Kind: history.Node, Turn: history.Lost, Failed: true, Node: e.Node, Ran: e.Resource, LastHeard: at.Add(-3 * time.Second)}
			if ran, promoted := strings.CutSuffix(e.Ran, "*"); promoted {
				e.Ran, e.Promoted = ran, ran[strings.LastIndex(ran, " ")+1:]
			}
		case "fenced":
			e.Kind, e.Task, e.Turn = history.Fencing, "reboot", history.Fenced
		}
		events = append(events, e)
	}
	return events
}

func TestAFailoverTellsWhatWasAway(t *testing.T) {
	resources := []apitypes.Resource{
		{ID: "ip"},
		{ID: "power", Agent: "stonith:ipmi"},
		{ID: "shop", Kind: policy.Group, Children: []apitypes.Resource{{ID: "disk"}, {ID: "app"}}},
		{ID: "db-clone", Kind: policy.Clone, Children: []apitypes.Resource{{ID: "db"}}},
	}
	for text, want := range map[string]string{
		"3 lost n2 db, 4 fenced n2, 5 promote n1 db":                                         "db was down for 5.0 s (n2 was lost and fenced)",
		"3 lost n2 db power, 4 fenced n2, 5 start n1 power, 9 start n2 db":                   "n2 was lost and fenced (n2 was lost and fenced)",
		"3 lost n2 app disk ip, 4 fenced n2, 5 start n1 disk, 7 start n1 app":                "ip went down; shop was down for 7.0 s (n2 was lost and fenced)",
		"3 lost n2 app disk, 4 fenced n2, 5 start n1 disk, 6 start! n1 app":                  "shop went down (n2 was lost and fenced)",
		"3 lost n2 ip, 4 fenced n2, 5 start n1 ip, 8 stop n1 ip, 9 start n2 ip":              "ip was down for 5.0 s (n2 was lost and fenced)",
		"3 lost n2, 4 fenced n2, 5 monitor! n2 ip, 6 start n2 db":                            "n2 was lost and fenced (n2 was lost and fenced)",
		"1 monitor! n1 disk, 2 stop n1 app, 2 stop n1 disk, 3 start n1 disk, 4 start n1 app": "shop was down for 3.0 s (monitor! n1 disk)",
		"1 monitor! n1 db, 2 stop n1 db, 3 start n1 db":                                      "",
		"3 lost n2 ip db*, 4 fenced n2, 5 start n1 ip":                                       "db went down; ip was down for 5.0 s (n2 was lost and fenced)",
		"3 lost n2 ip db*, 4 fenced n2, 5 start n1 ip, 20 start n2 power, 43 promote n1 db":  "ip, db were down for 43 s (n2 was lost and fenced)",
		"3 lost n2 db, 4 fenced n2, 60 demote n1 db, 61 promote n2 db":                       "n2 was lost and fenced (n2 was lost and fenced)",
		"1 monitor! n1 db, 21 demote n1 db, 41 promote n2 db":                                "db was down for 40 s (monitor! n1 db)",
		"1 stop n1 ip, 2 start n2 ip":                                                        "",
	} {
		got := ""
		for _, f := range Failovers(story(text), resources) {
			got += f.Headline() + " (" + f.Cause() + ")"
		}
		if got != want {
			t.Errorf("%s:\n got %s\nwant %s", text, got, want)
		}
	}
}
