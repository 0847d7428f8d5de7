package callback

import (
	"bytes"
	"context"
	"fmt"
	"html"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// display is what crm_mon shows, and where.
type display struct {
	format   string // text, xml, old-xml or html
	file     string // "": standard output
	refresh  int    // seconds after which a page is to be read again; 0: never
	asker    string // the node whose agent asks; "": a person does
	request  string // the command line, which the XML repeats
	sections sections
	timing   bool   // operations with their times
	node     string // show only this one
	resource string // the same
	options  render.Options
}

// crmMon is crm_mon(8): the status that people know, the XML form in which agents and monitoring
// look for nodes and roles, and the page that ClusterMon has written again and again.
func crmMon(ctx context.Context, c *call) error {
	f := c.flags
	d := display{asker: c.env("OCF_RESKEY_CRM_meta_on_node"), request: strings.Join(append([]string{c.name}, c.args...), " ")}
	choose := d.declare(c)
	once := f.BoolP("one-shot", "1", false, "print the status once (the default, unless the output is a terminal or an output file is given)")
	simple := f.BoolP("simple-status", "s", false, "print one line, and exit with the Nagios status 0, 1 or 2")
	background := f.BoolP("daemonize", "d", false, "run in the background and update the output file periodically")
	pidfile := f.StringP("pid-file", "p", "", "the PID file of the background process")
	interval := f.StringP("interval", "i", "5s", "the interval between status updates")
	if err := c.parse(); err != nil {
		return err
	}
	every, err := fencing.ParseDuration(*interval)
	if err != nil || every <= 0 {
		return usage("the interval " + *interval + " is not a positive duration")
	}
	if err := choose(); err != nil {
		return err
	}
	switch {
	case *simple:
		return c.simpleStatus(ctx)
	case d.file == "" && *background:
		return usage("running in the background requires an output file: specify --output-to")
	case len(c.args) == 0 && c.byPerson():
		return c.showBy(ctx, "watch")
	case *once || d.file == "":
		return c.show(ctx, d)
	}
	d.refresh = int(every.Seconds())
	if *background {
		return c.showInBackground(ctx, d, *pidfile)
	}
	return c.keepShowing(ctx, d, every)
}

// declare adds the flags that choose format and content. Its result completes d once they are parsed.
func (d *display) declare(c *call) func() error {
	f := c.flags
	f.BoolVarP(&d.options.Inactive, "inactive", "r", false, "also show stopped resources")
	f.BoolVarP(&d.options.ByNode, "group-by-node", "n", false, "group resources by node")
	f.BoolVarP(&d.options.Brief, "brief", "b", false, "count the resources")
	f.BoolVarP(&d.options.NoHeaders, "hide-headers", "D", false, "omit the summary and the headings")
	f.BoolVarP(&d.timing, "timing-details", "t", false, "show operations with their timing")
	f.StringVar(&d.node, "node", "", "show only information about this node")
	f.StringVar(&d.resource, "resource", "", "show only information about this resource")
	f.StringVar(&d.format, "output-as", "text", "text, xml or html")
	f.StringVar(&d.file, "output-to", "", "write the status to this file")
	page := f.StringP("as-html", "h", "", "the same as --output-as=html --output-to=FILE")
	old := f.BoolP("as-xml", "X", false, "print XML in the format of older Pacemaker versions")
	chosen := declareSections(c)
	c.needless("there is only one text format", "disable-ncurses N", "quiet Q", "text-fancy", "show-detail R")
	c.replaced("to run a program on cluster events, add an 'alert' block to the configuration",
		"external-agent E=", "external-recipient e=", "watch-fencing W")
	c.replaced("use --output-as=html, which writes a plain HTML page", "web-cgi w", "html-cgi", "html-stylesheet=", "html-title=")
	return func() error {
		switch {
		case *old:
			d.format = "old-xml"
		case *page != "":
			d.format, d.file = "html", *page
		case d.format == "console":
			d.format = "text"
		case !slices.Contains([]string{"text", "xml", "html"}, d.format):
			return usage("the formats are text, xml and html")
		}
		if d.file == "-" {
			d.file = ""
		}
		var err error
		d.sections, err = chosen(d)
		return err
	}
}

func (d display) isXML() bool { return strings.HasSuffix(d.format, "xml") }

// show prints the status once.
func (c *call) show(ctx context.Context, d display) error {
	v, err := c.look(ctx, d)
	if err != nil {
		if d.format == "xml" && d.file == "" {
			result(d.request).add(newElement("status", "code", code(err), "message", err.Error())).write(c.out, 0)
		}
		return err
	}
	return d.print(c.out, func(w io.Writer) error { return d.write(w, v) })
}

// look asks for what a display needs, and checks the names that it is limited to.
func (c *call) look(ctx context.Context, d display) (v snapshot, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	if d.sections["operations"] || d.sections["bans"] || d.sections["attributes"] && !c.byAgent() {
		if v, err = c.snapshot(ctx); err == nil {
			v.addLastingAttributes()
		}
	} else {
		v.Status, err = c.daemon.Status(ctx)
	}
	if err == nil && d.node != "" && d.node != "*" {
		_, err = nodeOf(v.Status, d.node)
	}
	if err == nil && d.resource != "" && d.resource != "*" {
		_, err = resourceOf(v.Status, d.resource)
	}
	return v, err
}

// simpleStatus prints the line for Nagios. Its severity is that of 'crm status simple'.
func (c *call) simpleStatus(ctx context.Context) error {
	v, err := c.look(ctx, display{})
	if err != nil {
		c.line("CLUSTER CRIT: %s", err.Error())
		return exited(2)
	}
	count := map[string]int{}
	var problems []string
	for _, n := range v.Nodes {
		count[nodeWord(n)]++
		if !n.Online {
			problems = append(problems, "offline node: "+n.Name)
		}
	}
	problems = append(problems, v.Reasons...)
	switch {
	case v.Health == api.Failed:
		c.line("CLUSTER CRIT: %s", strings.Join(problems, ", "))
		return exited(2)
	case len(problems) > 0:
		c.line("CLUSTER WARN: %s", strings.Join(problems, ", "))
		return exited(1)
	}
	text := plain.Count(count["Online"], "node") + " online"
	for _, word := range []string{"Standby", "Maintenance"} {
		if count[word] > 0 {
			text += ", " + plain.Count(count[word], strings.ToLower(word)+" node")
		}
	}
	c.line("CLUSTER OK: %s, %s configured", text, plain.Count(len(v.Placement), "resource instance"))
	return nil
}

// nodeWord is a node's state in one word.
func nodeWord(n api.Node) string {
	switch {
	case !n.Online:
		return "Offline"
	case n.KeptEmpty():
		return "Standby"
	case n.Maintenance:
		return "Maintenance"
	}
	return "Online"
}

// print writes to the file, which a reader sees whole at any time, or else to out.
func (d display) print(out io.Writer, write func(io.Writer) error) error {
	if d.file == "" {
		return write(out)
	}
	var text bytes.Buffer
	if err := write(&text); err != nil {
		return err
	}
	if info, err := os.Stat(d.file); err == nil && !info.Mode().IsRegular() { // a pipe, or /dev/stdout
		return os.WriteFile(d.file, text.Bytes(), 0o644)
	}
	return durable.WriteFile(d.file, text.Bytes(), 0o644)
}

func (d display) write(w io.Writer, v snapshot) error {
	var text bytes.Buffer
	if d.isXML() {
		d.xml(v).write(&text, 0)
	} else {
		text.WriteString(d.text(v))
	}
	if d.format == "html" {
		return d.page(w, text.String())
	}
	_, err := text.WriteTo(w)
	return err
}

// page is a text as a web page.
func (d display) page(w io.Writer, text string) error {
	again := ""
	if d.refresh > 0 {
		again = fmt.Sprintf("<meta http-equiv=\"refresh\" content=\"%d\">\n", d.refresh)
	}
	_, err := fmt.Fprintf(w, "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<title>Cluster Status</title>\n<meta charset=\"utf-8\">\n%s</head>\n<body>\n<pre>\n%s</pre>\n</body>\n</html>\n",
		again, html.EscapeString(text))
	return err
}

// showInBackground leaves a process behind that keeps the file up to date, and its number
// in pidfile, by which ClusterMon watches and ends it. The first page is written here, so
// that the caller learns what is wrong.
func (c *call) showInBackground(ctx context.Context, d display, pidfile string) error {
	if err := c.show(ctx, d); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("cannot determine the path of this program: %w", err)
	}
	cmd := exec.Command(program)
	cmd.Args = append(append([]string{c.name}, c.args...), "--daemonize=false")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("cannot start the background status process: %w", err)
	}
	if pidfile == "" {
		return nil
	}
	if err := durable.WriteFile(pidfile, []byte(strconv.Itoa(cmd.Process.Pid)+"\n"), 0o644); err != nil {
		_ = cmd.Process.Kill() // nobody could find it
		return fmt.Errorf("%s: %w", filepath.Base(pidfile), err)
	}
	return nil
}

// keepShowing writes the file until the process is ended. Without a daemon to ask, a page
// says so: an old one would look like good news.
func (c *call) keepShowing(ctx context.Context, d display, every time.Duration) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		if err := c.show(ctx, d); err != nil && ctx.Err() == nil {
			if err := d.tell(err); err != nil {
				return err
			}
		}
		if notify.Wait(ctx, tick.C) != nil {
			return nil
		}
	}
}

// tell writes why there is no status.
func (d display) tell(why error) error {
	text := fmt.Sprintf("%s: no status: %v\n", time.Now().UTC().Format("2006-01-02 15:04:05 UTC"), why)
	return d.print(io.Discard, func(w io.Writer) error {
		if d.format == "html" {
			return d.page(w, text)
		}
		_, err := io.WriteString(w, text)
		return err
	})
}
