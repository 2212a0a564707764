// Checks a Grafana dashboard: dashboard FILE.
//
// The file must match the types that Grafana publishes for dashboards, panels and Prometheus
// queries. Other rules concern mistakes that these types permit: see the functions of `rules`.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

func main() {
	known := cog.NewRuntime()
	known.RegisterDataqueryVariant(prometheus.VariantConfig())
	known.RegisterPanelcfgVariant(stat.VariantConfig())
	known.RegisterPanelcfgVariant(statetimeline.VariantConfig())
	known.RegisterPanelcfgVariant(table.VariantConfig())
	known.RegisterPanelcfgVariant(timeseries.VariantConfig())
	text, err := os.ReadFile(os.Args[1])
	if err != nil {
		fail(err.Error())
	}
	var board dashboard.Dashboard
	// Without a complaint this is no nil, but an empty list.
	if err := board.UnmarshalJSONStrict(text); err != nil && err.Error() != "" {
		fail(err.Error())
	}
	if err := board.Validate(); err != nil {
		fail(err.Error())
	}
	var plain plainBoard
	if err := json.Unmarshal(text, &plain); err != nil {
		fail(err.Error())
	}
	found := slices.Concat(repeatedIDs(plain), overlaps(plain), lacking(plain), unusedVariables(plain, string(text)))
	if len(found) > 0 {
		fail(strings.Join(found, "\n"))
	}
}

func fail(why string) {
	fmt.Fprintf(os.Stderr, "%s: %s\n", os.Args[1], why)
	os.Exit(1)
}

// plainBoard has the fields that the rules need.
type plainBoard struct {
	Panels     []panel
	Templating struct{ List []struct{ Name string } }
}

type panel struct {
	ID                       int
	Type, Title, Description string
	GridPos                  struct{ X, Y, W, H int }
	Targets                  []struct{ Expr string }
}

func repeatedIDs(board plainBoard) (found []string) {
	seen := map[int]bool{}
	for _, panel := range board.Panels {
		if seen[panel.ID] || panel.ID == 0 {
			found = append(found, fmt.Sprintf("%q: the id %d is 0 or not unique", panel.Title, panel.ID))
		}
		seen[panel.ID] = true
	}
	return found
}

// overlaps finds panels that share a place of the grid, or leave its 24 columns.
func overlaps(board plainBoard) (found []string) {
	taken := map[[2]int]string{}
	for _, panel := range board.Panels {
		place := panel.GridPos
		if place.W < 1 || place.H < 1 || place.X < 0 || place.X+place.W > 24 {
			found = append(found, fmt.Sprintf("%q: does not fit into the grid", panel.Title))
		}
		others := map[string]bool{}
		for x := place.X; x < place.X+place.W; x++ {
			for y := place.Y; y < place.Y+place.H; y++ {
				if other, is := taken[[2]int{x, y}]; is && !others[other] {
					found = append(found, fmt.Sprintf("%q: covers %q", panel.Title, other))
					others[other] = true
				}
				taken[[2]int{x, y}] = panel.Title
			}
		}
	}
	return found
}

// lacking finds panels without a query, a title or an explanation.
func lacking(board plainBoard) (found []string) {
	for _, panel := range board.Panels {
		if panel.Title == "" {
			found = append(found, fmt.Sprintf("panel %d has no title", panel.ID))
		}
		if panel.Type == "row" {
			continue
		}
		if _, known := cog.NewRuntime().ConfigForPanelcfgVariant(panel.Type); !known {
			found = append(found, fmt.Sprintf("%q: register panels of the type %s in main", panel.Title, panel.Type))
		}
		if panel.Description == "" {
			found = append(found, fmt.Sprintf("%q: has no description", panel.Title))
		}
		if len(panel.Targets) == 0 {
			found = append(found, fmt.Sprintf("%q: has no query", panel.Title))
		}
		for _, target := range panel.Targets {
			if target.Expr == "" {
				found = append(found, fmt.Sprintf("%q: has a query without an expression", panel.Title))
			}
		}
	}
	return found
}

// unusedVariables finds variables that nothing uses, and uses of unknown ones. Names that begin with
// two underscores are Grafana's own.
func unusedVariables(board plainBoard, text string) (found []string) {
	used := map[string]bool{}
	for _, match := range regexp.MustCompile(`\$\{?([a-z_]+)`).FindAllStringSubmatch(text, -1) {
		used[match[1]] = true
	}
	for _, variable := range board.Templating.List {
		if !used[variable.Name] {
			found = append(found, fmt.Sprintf("nothing uses the variable %s", variable.Name))
		}
		delete(used, variable.Name)
	}
	for name := range used {
		if !strings.HasPrefix(name, "__") {
			found = append(found, fmt.Sprintf("there is no variable %s", name))
		}
	}
	return found
}
