package operate

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
)

// fenceNews is how often a person hears how a fencing goes on. Most take less.
const fenceNews = 10 * time.Second

// tellFencing says, while a fencing is waited for, which node runs it, by which devices, and what they said.
func tellFencing(ctx context.Context, a *console.App, node string) (stop func()) {
	if a.NoWait || a.Output != console.Text {
		return func() {}
	}
	client, devices := a.NewClient(), "" // the command's own client is busy
	return console.Meanwhile(ctx, fenceNews, func(ctx context.Context) {
		if levels, err := client.FenceLevels(ctx, node); err == nil {
			devices = devicesInOrder(levels)
		}
		if st, err := client.Status(ctx); err == nil {
			if text := fencingNews(st, node, devices); text != "" {
				a.Note("%s", text)
			}
		}
	})
}

// devicesInOrder is "ipmi-n3, then pdu-a and pdu-b".
func devicesInOrder(f *api.FenceLevels) string {
	var levels []string
	for _, l := range f.Levels {
		var names []string
		for _, d := range l.Devices {
			names = append(names, d.Device)
		}
		levels = append(levels, strings.Join(names, " and "))
	}
	return strings.Join(levels, ", then ")
}

// fencingNews is how the fencing of a node stands, and what a person can do; "" if there is none.
func fencingNews(st *api.Status, node, devices string) string {
	for i, f := range st.Fencing {
		if f.Target != node {
			continue
		}
		one := *st
		one.Fencing = st.Fencing[i : i+1]
		text := "  still at it: " + inspect.FencingLines(&one)[0]
		if devices != "" {
			text += "; devices: " + devices
		}
		return text + fmt.Sprintf("\n  Ctrl-C ends the waiting, not the fencing. If no device answers and %s is surely off: crm node confirm-off %s", node, node)
	}
	return ""
}
