package browser

import (
	"encoding/json"
	"fmt"
	"time"
)

// Params are the arguments of a method of the protocol.
type Params = map[string]any

// Tab is one page. Its methods fail the test.
type Tab struct {
	b       *Browser
	session string
}

// NewTab opens an empty window of 1280 by 900 pixels.
func (b *Browser) NewTab() *Tab {
	b.t.Helper()
	var made struct{ TargetID, SessionID string }
	t := &Tab{b: b}
	t.call("Target.createTarget", Params{"url": "about:blank", "newWindow": true}, &made)
	t.call("Target.attachToTarget", Params{"targetId": made.TargetID, "flatten": true}, &made)
	t.session = made.SessionID
	t.Do("Runtime.enable", nil)
	t.Do("Emulation.setFocusEmulationEnabled", Params{"enabled": true})
	t.Resize(1280, 900)
	return t
}

func (t *Tab) call(method string, params Params, result any) {
	t.b.t.Helper()
	if params == nil {
		params = Params{}
	}
	if err := t.b.call(t.session, method, params, result); err != nil {
		t.b.t.Fatal(err)
	}
}

// Do runs a method of the protocol.
func (t *Tab) Do(method string, params Params) { t.b.t.Helper(); t.call(method, params, nil) }

// Resize sets the size of the page.
func (t *Tab) Resize(width, height int) {
	t.Do("Emulation.setDeviceMetricsOverride", Params{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false})
}

// Open loads an address.
func (t *Tab) Open(url string) {
	t.b.t.Helper()
	t.Do("Page.navigate", Params{"url": url})
	t.Await(`document.readyState == "complete" && location.href != "about:blank"`)
}

func (t *Tab) eval(expression string, into any) error {
	var answer struct {
		Result           struct{ Value json.RawMessage }
		ExceptionDetails *struct{ Exception struct{ Description string } }
	}
	if err := t.b.call(t.session, "Runtime.evaluate", Params{"expression": expression, "returnByValue": true, "awaitPromise": true}, &answer); err != nil {
		return err
	}
	if x := answer.ExceptionDetails; x != nil {
		return fmt.Errorf("%s: %s", expression, x.Exception.Description)
	}
	if into == nil || answer.Result.Value == nil {
		return nil
	}
	return json.Unmarshal(answer.Result.Value, into)
}

// Eval runs an expression in the page, and decodes its value unless into is nil.
func (t *Tab) Eval(expression string, into any) {
	t.b.t.Helper()
	if err := t.eval(expression, into); err != nil {
		t.b.t.Fatal(err)
	}
}

// Await asks until an expression is true, across navigations, and returns when it first was.
func (t *Tab) Await(expression string) time.Time {
	t.b.t.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for begun := time.Now(); ; <-tick.C {
		var is bool
		err := t.eval("Boolean("+expression+")", &is)
		if is {
			return time.Now()
		}
		if time.Since(begun) > limit {
			t.b.t.Fatalf("the condition never became true: %s (%v); the page shows:\n%s", expression, err, t.Text("body"))
		}
	}
}

// Text is that of the first element that a selector finds.
func (t *Tab) Text(selector string) string {
	t.b.t.Helper()
	var text string
	t.Eval(fmt.Sprintf(`document.querySelector(%s)?.innerText ?? ""`, quote(selector)), &text)
	return text
}

// finder is the expression for the first element that has a selector and contains all texts.
func finder(selector string, texts []string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%s)].find(e => %s.every(t => e.textContent.includes(t)))`, quote(selector), quote(append([]string{}, texts...)))
}

// See waits for an element that has a selector and contains all texts.
func (t *Tab) See(selector string, texts ...string) time.Time {
	t.b.t.Helper()
	return t.Await(finder(selector, texts))
}

// Click activates such an element. A live page may shift it at any moment, so no coordinates are used.
func (t *Tab) Click(selector string, texts ...string) {
	t.b.t.Helper()
	t.Await(finder(selector, texts) + ` && !document.body.hasAttribute("aria-busy")`)
	t.Eval(`(e => { e.scrollIntoView({block: "center"}); e.click(); })(`+finder(selector, texts)+`)`, nil)
}

// Press presses Tab, Enter or the space bar.
func (t *Tab) Press(key string) {
	t.b.t.Helper()
	code := map[string]int{"Tab": 9, "Enter": 13, " ": 32}[key]
	text := map[string]string{"Enter": "\r", " ": " "}[key]
	t.Do("Input.dispatchKeyEvent", Params{"type": "keyDown", "key": key, "windowsVirtualKeyCode": code, "text": text})
	t.Do("Input.dispatchKeyEvent", Params{"type": "keyUp", "key": key, "windowsVirtualKeyCode": code})
}

// Type replaces the text of a field.
func (t *Tab) Type(selector, text string) {
	t.b.t.Helper()
	t.See(selector)
	t.Eval(`(e => { e.focus(); e.select(); })(`+finder(selector, nil)+`)`, nil)
	t.Do("Input.insertText", Params{"text": text})
}

func quote(value any) string {
	text, _ := json.Marshal(value) // strings can be encoded
	return string(text)
}

// Titles are those of all pages and frames.
func (b *Browser) Titles() []string {
	b.t.Helper()
	var found struct{ TargetInfos []struct{ Title string } }
	(&Tab{b: b}).call("Target.getTargets", nil, &found)
	var titles []string
	for _, info := range found.TargetInfos {
		titles = append(titles, info.Title)
	}
	return titles
}
