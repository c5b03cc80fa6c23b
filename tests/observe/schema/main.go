// Checks dashboards against the types that Grafana generates from its schemas (the Foundation SDK). An unknown field, a
// missing required field, a wrong type or a value out of range is an error. The SDK does not check the values of enums,
// the options of transformations, or the properties of overrides.
//
// Usage: schema DASHBOARD.json...
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

// The SDK reports success as an empty list of errors, which is not nil.
func join(found []error) error {
	return errors.Join(slices.DeleteFunc(found, func(err error) bool { return err == nil || err.Error() == "" })...)
}

// A dashboard is decoded leniently in places, so each panel and its field config are decoded strictly on their own.
func checkPanel(raw json.RawMessage) error {
	var parts struct {
		Type        string
		Title       string
		Panels      []json.RawMessage
		FieldConfig json.RawMessage
	}
	if err := json.Unmarshal(raw, &parts); err != nil {
		return err
	}
	var found []error
	if parts.Type == "row" {
		found = append(found, new(dashboard.RowPanel).UnmarshalJSONStrict(raw))
		for _, inner := range parts.Panels {
			found = append(found, checkPanel(inner))
		}
	} else if _, known := cog.ConfigForPanelcfgVariant(parts.Type); !known {
		found = append(found, fmt.Errorf("no schema is registered for the type %q", parts.Type))
	} else {
		var panel dashboard.Panel
		found = append(found, panel.UnmarshalJSONStrict(raw))
		found = append(found, panel.Validate(), new(dashboard.FieldConfigSource).UnmarshalJSONStrict(parts.FieldConfig))
	}
	if err := join(found); err != nil {
		return fmt.Errorf("%s: %w", parts.Title, err)
	}
	return nil
}

func check(path string) error {
	raw, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var parts struct{ Panels []json.RawMessage }
	if err := json.Unmarshal(raw, &parts); err != nil {
		return err
	}
	var whole dashboard.Dashboard
	found := []error{whole.UnmarshalJSONStrict(raw)}
	found = append(found, whole.Validate())
	for _, panel := range parts.Panels {
		found = append(found, checkPanel(panel))
	}
	return join(found)
}

func main() {
	runtime := cog.NewRuntime()
	runtime.RegisterPanelcfgVariant(stat.VariantConfig())
	runtime.RegisterPanelcfgVariant(table.VariantConfig())
	runtime.RegisterPanelcfgVariant(timeseries.VariantConfig())
	runtime.RegisterDataqueryVariant(prometheus.VariantConfig())
	status := 0
	for _, path := range os.Args[1:] {
		if err := check(path); err != nil {
			fmt.Printf("%s:\n%v\n", path, err)
			status = 1
		}
	}
	os.Exit(status)
}
