package replicated

import (
	"errors"
	"strings"
	"testing"
)

func TestARebuildIsAdvisedOnlyWhileThereIsAPrimary(t *testing.T) {
	i := Instance{Node: "n2", Name: "db", Data: t.TempDir()}
	failure := errors.New("no start")
	if text := i.WayOut(failure, "").Error(); strings.Contains(text, "rebuild") || !strings.Contains(text, "only copy") {
		t.Errorf("without a primary: %s", text)
	}
	if text := i.WayOut(failure, "n1").Error(); !strings.Contains(text, "'crm db rebuild n2 --resource db'") {
		t.Errorf("with a primary: %s", text)
	}
}
