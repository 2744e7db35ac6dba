import { below, pick, type Service } from "../service.ts";

export const GIN: Service = {
  name: "gin",
  tools: ["go"],
  download: ["go mod download"],
  build: ["go build -trimpath -buildvcs=false"],
  start: "./transit",
  sourceExtension: ".go",
  cpuProfileType: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
  requestsPerSecond: 13,
  warmUpRequests: 100,
  endpoints: [
    {
      name: "search",
      weight: 2,
      request: (random) => ({ path: `/stops?q=${pick(["en", "er", "al", "ss", "te"], random)}` }),
    },
    {
      name: "departures",
      weight: 3,
      request: (random) => ({ path: `/stops/${below(8100, random)}/departures` }),
    },
    {
      name: "journeys",
      weight: 1,
      request: (random) => ({ path: `/journeys?from=${below(8100, random)}&to=${below(8100, random)}` }),
    },
    {
      name: "positions",
      weight: 2,
      request: (random) => ({
        path: "/positions",
        body: Array.from({ length: 60 + below(80, random) }, (_, index) => ({
          vehicle: `bus-${index}`,
          lat: 52.42 + 0.14 * random.next(),
          lon: 13.2 + 0.27 * random.next(),
        })),
      }),
    },
  ],
  regressions: [
    {
      name: "library-call",
      functionName: "clock",
      file: "internal/board/board.go",
      before: `	return at.In(zone).Format("Mon 15:04")`,
      after: `	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		zone = time.UTC
	}
	return at.In(zone).Format("Mon 15:04")`,
    },
    {
      name: "more-work",
      functionName: "snap",
      file: "internal/tracking/tracking.go",
      before: "	const band, radians = 0.005, math.Pi / 180",
      after: `	// Vehicles on a detour can be far from any stop.
	const band, radians = 0.014, math.Pi / 180`,
    },
    {
      name: "quadratic",
      functionName: "distinct",
      file: "internal/search/search.go",
      before: `	seen := map[string]bool{}
	for _, m := range matches {
		if !seen[m.stop.Name] {
			seen[m.stop.Name] = true`,
      after: `	for _, m := range matches {
		if !slices.ContainsFunc(stops, func(s *network.Stop) bool { return strings.EqualFold(s.Name, m.stop.Name) }) {`,
    },
    {
      name: "shared-helper",
      functionName: "hashKey",
      file: "internal/api/middleware.go",
      before: `	hash, _ := pbkdf2.Key(sha256.New, key, []byte("transit-api-keys"), 1000, 32)`,
      after: `	const iterations = 9000
	hash, _ := pbkdf2.Key(sha256.New, key, []byte("transit-api-keys"), iterations, 32)`,
    },
  ],
  leak: {
    name: "leak",
    profileType: "memory:inuse_space:bytes:space:bytes",
    functionName: "archive",
    file: "internal/tracking/tracking.go",
    before: "len(t.batches)-20)",
    after: "len(t.batches)-20_000)",
  },
};
