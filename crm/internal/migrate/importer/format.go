package importer

import (
	"bytes"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crmtext"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crontab"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/keepalived"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/paste"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/script"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Format is the kind of a file, as messages name it.
type Format string

// The formats. The zero value is none of them.
const (
	HCL      Format = "HCL"
	CIB      Format = "a CIB"
	Crmsh    Format = "crmsh text"
	Script   Format = "a script of pcs or crm commands"
	Corosync Format = "a corosync.conf"
	SBD      Format = "the settings of sbd"

	Keepalived Format = "a keepalived.conf"
	Crontab    Format = "a crontab"
)

// Foreign reports whether files of this format can be imported.
func (f Format) Foreign() bool { return f != "" && f != HCL }

var (
	corosyncStart = model.Pattern(`(?i)^((totem|nodelist|quorum|logging|system|resources|qb|amf|service|aisexec|uidgid)\s*(\{|$)|compatibility\s*:)`)
	corosyncPart  = model.Pattern(`(?im)^\s*(totem|nodelist)[\s\x{a0}]*\{`)
	hclStart      = model.Pattern(`^(//|/\*|[\w-]+(\s*"[^"]*")*\s*\{|[\w-]+(\s+[\w"-]+)*\s*\{(\s*|\s*(#|//).*|.*\})$)`)
	crmshLine     = model.Pattern(`(?m)^\s*(primitive\s+[\w.-]+\s+[\w@]|property\s.*=)`)
	sbdSetting    = model.Pattern(`(?m)^\s*SBD_\w+=`)
)

// Compressed reports whether data is in bzip2 or gzip format, as recorded CIBs are.
func Compressed(data []byte) bool {
	return bytes.HasPrefix(data, []byte("BZh")) || bytes.HasPrefix(data, []byte("\x1f\x8b"))
}

// Recognize tells the format of a UTF-8 text. The first line that is no comment
// decides where it can, so that a command quoted in HCL does not make a script of it.
func Recognize(text []byte) Format {
	text = text[:min(len(text), MaxText)]
	first := firstStatement(text)
	word, _, _ := strings.Cut(first, " ")
	switch {
	case Compressed(text), strings.HasPrefix(first, "<"):
		return CIB
	case crontab.Recognize(colour().ReplaceAll(text[:min(len(text), 1<<16)], nil)):
		return Crontab
	case keepalived.Recognize(text):
		return Keepalived
	case corosyncStart().MatchString(first) && corosyncPart().Match(text):
		return Corosync
	case hclStart().MatchString(first) && word != "function" && word != "alert" || strings.HasPrefix(first, `alert "`):
		return HCL
	case paste.HasPrompts(aroundListing().ReplaceAllString(string(text), "")):
		return Script
	case crmtext.Begins(word) && !strings.HasPrefix(first, word+` "`):
		return Crmsh
	case aroundListing().MatchString(first) && crmshLine().Match(text):
		return Crmsh
	case isScript(string(text)):
		return Script
	case crmshLine().Match(text):
		return Crmsh
	case corosyncPart().Match(text):
		return Corosync
	case sbdSetting().Match(text):
		return SBD
	case keepalived.Mentioned(text):
		return Keepalived
	}
	return ""
}

func isScript(text string) bool {
	text, _ = paste.Script("", text)
	text, _ = paste.Punctuation("", text)
	return paste.HasTool(text) || script.WritesCrmsh(text)
}

// aroundListing matches the lines that get pasted together with crmsh's output: the
// command, crmsh's messages, and the next prompt.
var aroundListing = model.Pattern(`(?m)^((.*[#$] ?)?(sudo )?crm conf\w*( show| edit)?|(INFO|WARNING): .*|(\[.*\]|\S+[@:]\S+) ?[#$]|` + "```\\w*" + `)[ \t]*$`)

// withoutCommands removes those lines.
func withoutCommands(file, text string) (string, []Remark) {
	at := aroundListing().FindStringIndex(text)
	if at == nil {
		return text, nil
	}
	first := policy.Pos{File: file, Line: 1 + strings.Count(text[:at[0]], "\n")}
	return aroundListing().ReplaceAllString(text, ""), []Remark{{Pos: first, Text: "the command, prompts and messages around this listing are left out"}}
}

// firstStatement is the start of the first line that is neither blank nor a
// comment, with single spaces between its words.
func firstStatement(text []byte) string {
	for line := range bytes.Lines(text) {
		line = bytes.TrimSpace(line)
		if len(line) > 0 && line[0] != '#' {
			return strings.Join(strings.Fields(plain.Text(string(line[:min(len(line), 4096)]))), " ")
		}
	}
	return ""
}
