package main

import (
	"slices"

	"github.com/google/pprof/profile"
	common "go.opentelemetry.io/proto/otlp/common/v1"
	otlp "go.opentelemetry.io/proto/otlp/profiles/v1development"
	resource "go.opentelemetry.io/proto/otlp/resource/v1"
)

// buildRequest converts a CPU profile. It sends sample counts, which the server must multiply by
// the period.
func buildRequest(recorded *profile.Profile, service string) *exportRequest {
	// The protocol reserves the first entry of each table for the zero value.
	tables := dictionary{&otlp.ProfilesDictionary{
		MappingTable:   []*otlp.Mapping{{}},
		LocationTable:  []*otlp.Location{{}},
		FunctionTable:  []*otlp.Function{{}},
		LinkTable:      []*otlp.Link{{}},
		StringTable:    []string{""},
		AttributeTable: []*otlp.KeyValueAndUnit{{}},
		StackTable:     []*otlp.Stack{{}},
	}}
	task := add(&tables.AttributeTable, &otlp.KeyValueAndUnit{KeyStrindex: tables.intern("task"), Value: text("checkout")})
	converted := &otlp.Profile{
		SampleType:   tables.valueType(recorded.SampleType[0]),
		PeriodType:   tables.valueType(recorded.PeriodType),
		Period:       recorded.Period,
		TimeUnixNano: uint64(recorded.TimeNanos),
		DurationNano: uint64(recorded.DurationNanos),
	}
	for _, sample := range recorded.Sample {
		converted.Samples = append(converted.Samples, &otlp.Sample{
			StackIndex:       tables.addStack(sample.Location),
			AttributeIndices: []int32{task},
			Values:           sample.Value[:1],
		})
	}
	return &exportRequest{
		Dictionary: tables.ProfilesDictionary,
		ResourceProfiles: []*otlp.ResourceProfiles{{
			Resource: &resource.Resource{Attributes: []*common.KeyValue{
				{Key: "service.name", Value: text(service)},
				{Key: "region", Value: text("eu")},
			}},
			ScopeProfiles: []*otlp.ScopeProfiles{{Profiles: []*otlp.Profile{converted}}},
		}},
	}
}

type dictionary struct{ *otlp.ProfilesDictionary }

func (d dictionary) addStack(locations []*profile.Location) int32 {
	stack := &otlp.Stack{}
	for _, location := range locations {
		converted := &otlp.Location{Address: location.Address}
		for _, line := range location.Line {
			function := add(&d.FunctionTable, &otlp.Function{NameStrindex: d.intern(line.Function.Name)})
			converted.Lines = append(converted.Lines, &otlp.Line{FunctionIndex: function, Line: line.Line})
		}
		stack.LocationIndices = append(stack.LocationIndices, add(&d.LocationTable, converted))
	}
	return add(&d.StackTable, stack)
}

func (d dictionary) valueType(original *profile.ValueType) *otlp.ValueType {
	return &otlp.ValueType{TypeStrindex: d.intern(original.Type), UnitStrindex: d.intern(original.Unit)}
}

func (d dictionary) intern(value string) int32 {
	if index := slices.Index(d.StringTable, value); index >= 0 {
		return int32(index)
	}
	return add(&d.StringTable, value)
}

// add appends an entry to a table and returns its index.
func add[T any](table *[]T, entry T) int32 {
	*table = append(*table, entry)
	return int32(len(*table) - 1)
}

func text(value string) *common.AnyValue {
	return &common.AnyValue{Value: &common.AnyValue_StringValue{StringValue: value}}
}
