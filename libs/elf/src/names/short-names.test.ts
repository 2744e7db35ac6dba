import { expect, it } from "@jest/globals";

import { demangle } from "../../test/fixtures.ts";
import { ShortNames } from "./short-names.ts";

it.each([
  ["checkout", "checkout"],
  ["i", "i"],
  ["add_tax.part.0.cold", "add_tax"],
  ["sum<std::vector<int> >", "sum"],
  ["operator<<", "operator<<"],
  ["operator->", "operator->"],
  ["_Zinvalid", "_Zinvalid"],
  ["_ZN12_GLOBAL__N_13fooEv.cold", "(anonymous namespace)::foo"],
  ["_ZNKR3Foo3getEv", "Foo::get"],
  ["_ZN3Foo3barB5cxx11Ev", "Foo::bar"],
  ["_ZN3FooltIiEEbT_", "Foo::operator<"],
  ["_ZN3FooixEi", "Foo::operator[]"],
  ["_Znam", "operator new[]"],
  ["_ZNK3FoocvSt6vectorIiSaIiEEEv", "Foo::operator std::vector"],
  ["_ZStlsISt11char_traitsIcEERSt13basic_ostreamIcT_ES5_PKc", "std::operator<<"],
  ["_ZZ4mainENKUliE_clEi", "main::{lambda#1}::operator()"],
  ["_ZNSt8functionIFviEEC2IZ4mainEUliE_vEEOT_", "std::function::function"],
  ["_ZNSsD1Ev", "std::basic_string::~basic_string"],
  ["_ZThn8_N3Foo3barEv", "non-virtual thunk to Foo::bar"],
  [
    "_ZN4core3ptr42drop_in_place$LT$alloc..string..String$GT$17h0123456789abcdefE",
    "core::ptr::drop_in_place",
  ],
  [
    "_RNvXs0_NtCs1234_4core3fmtRNtB5_9ArgumentsNtB5_5Debug3fmt",
    "<&core::fmt::Arguments as core::fmt::Debug>::fmt",
  ],
  ["_RINvNtCs1234_4core3mem4swapjE", "core::mem::swap"],
])("shows %s as %s", (symbol, want) => {
  expect(new ShortNames(demangle).of(symbol)).toBe(want);
});

it.each([
  ["2goEv", "deep::box::go"],
  ["aSINS_1aEEEvv", "deep::box::operator="],
  ["D2Ev", "deep::box::~box"],
  ["clILb1EEEvv", "deep::box::operator()"],
])("names %s of a template that is nested too deeply for the demangler", (member, want) => {
  const inner = `RA6_KcLN1a4EnumE3EL4Enum1EZ4mainEUliE0_${"N1aI".repeat(100)}S1_${"EE".repeat(100)}`;
  const symbol = `_ZNK4deep3boxI${inner}E${member}`;
  expect(demangle(Buffer.from(symbol))).toBe(symbol.slice(1));
  expect(new ShortNames(demangle).of(symbol)).toBe(want);
});

it("keeps a name that would expand without end mangled, and goes on with the next", () => {
  // Each parameter is a pair of the one before it.
  const pairs = Array.from(
    { length: 30 },
    (_, i) => `S_IS${i.toString(36).toUpperCase()}_S${i.toString(36).toUpperCase()}_E`,
  );
  const crafted = `_Z1f1pIiiE${pairs.join("")}`;
  const names = new ShortNames(demangle);
  expect(demangle(Buffer.from(crafted))).toBeUndefined();
  expect([names.of(crafted), names.of("_ZN3FooD2Ev")]).toEqual([crafted, "Foo::~Foo"]);
});

it("keeps names mangled once the demangler has written too much", () => {
  const pairs = Array.from({ length: 9 }, (_, i) => `S_IS${i}_S${i}_E`);
  const growing = `_Z1f1pIiiE${pairs.join("")}`;
  const names = new ShortNames(demangle, 10 * growing.length);
  expect([names.of(growing), names.of(growing), names.isExhausted]).toEqual(["f", growing, true]);
});

// In quadratic time, this name would take minutes.
it("reads a name of unfinished substitutions in one pass", () => {
  const crafted = `_ZN1aI${"S".repeat(300_000)}`;
  expect(new ShortNames(() => undefined).of(crafted)).toBe(crafted);
});

it("gives up on a name that takes an exponential time to parse", () => {
  expect(demangle(Buffer.from(`_Z${"cvT_I".repeat(24)}`))).toBeUndefined();
});
