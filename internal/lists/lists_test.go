package lists

import (
	"slices"
	"strconv"
	"testing"
)

func TestResultsKeepTheOrderAndAreNilWhenEmpty(t *testing.T) {
	numbers := []int{3, 2, 1}
	if got := Map(numbers, strconv.Itoa); !slices.Equal(got, []string{"3", "2", "1"}) {
		t.Errorf("Map gave %q", got)
	}
	if got := Filter(numbers, func(n int) bool { return n != 2 }); !slices.Equal(got, []int{3, 1}) || numbers[1] != 2 {
		t.Errorf("Filter gave %v, and left %v", got, numbers)
	}
	if Map([]int{}, strconv.Itoa) != nil || Filter(numbers, func(int) bool { return false }) != nil {
		t.Error("an empty result is not nil")
	}
}
