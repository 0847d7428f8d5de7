package api

import (
	"context"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// maxSum bounds a sum as INFINITY bounds a score.
const maxSum = 1_000_000

func checkAdd(a apitypes.Attribute) error {
	if a.Add != nil && (a.Value != nil || a.Node == "") {
		return apitypes.Errorf(apitypes.BadRequest, "add needs a node, and no value")
	}
	return nil
}

// sum is the latest value of an attribute plus a.Add. The caller holds the attribute's lock.
func (s *Server) sum(ctx context.Context, a apitypes.Attribute) (string, error) {
	wait, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	if err := s.backend.Sync(wait); err != nil { // another node may have changed it
		return "", err
	}
	var old int64
	if value := s.latestAttribute(a); value != nil {
		old = numberIn(*value)
	}
	return strconv.FormatInt(boundedSum(boundedSum(old)+boundedSum(*a.Add)), 10), nil
}

func boundedSum(n int64) int64 { return max(-maxSum, min(n, maxSum)) }

// numberIn reads a value as a score. Other text counts as 0.
func numberIn(value string) int64 {
	n, _ := strconv.ParseInt(strings.Replace(value, "INFINITY", strconv.Itoa(maxSum), 1), 10, 64)
	return n
}
