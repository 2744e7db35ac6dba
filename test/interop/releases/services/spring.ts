import { below, pick, type Service } from "../service.ts";

const SOURCES = "src/main/java/dev/larkbank/ledger";

export const SPRING: Service = {
  name: "spring",
  tools: ["java", "javac", "mvn"],
  download: [
    "mvn -q dependency:copy-dependencies -DoutputDirectory=lib",
    "mvn -q dependency:copy -Dartifact=io.pyroscope:agent:2.9.2 -DoutputDirectory=. -Dmdep.stripVersion",
  ],
  build: [`javac -encoding UTF-8 -parameters -cp "$INSTALLED/lib/*" -d classes $(find src -name '*.java')`],
  start: [
    'env PYROSCOPE_APPLICATION_NAME=ledger PYROSCOPE_FORMAT=jfr PYROSCOPE_LABELS="pod=$POD"',
    "PYROSCOPE_PROFILER_ALLOC=512k PYROSCOPE_PROFILER_LOCK=10ms",
    'java -Xmx512m -javaagent:"$INSTALLED/agent.jar" -cp "classes:$INSTALLED/lib/*"',
    'dev.larkbank.ledger.LedgerApplication --server.address=127.0.0.1 --server.port="$PORT"',
  ].join(" "),
  sourceExtension: ".java",
  cpuProfileType: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
  requestsPerSecond: 18,
  warmUpRequests: 5500,
  endpoints: [
    {
      name: "statement",
      weight: 3,
      request: (random) => ({ path: `/accounts/${below(10, random)}/statement` }),
    },
    {
      name: "payees",
      weight: 2,
      request: (random) => ({
        path: `/accounts/${below(10, random)}/payees?q=${pick(["corner+market", "city+power"], random)}`,
      }),
    },
    {
      name: "import",
      weight: 1,
      request: (random) => ({
        path: `/accounts/${below(10, random)}/imports`,
        body: {
          csv: Array.from(
            { length: 450 + below(200, random) },
            (_, row) => `TX-${105_800 + row},2025-04-1${row % 10},CARD Corner Market #${row},${row}.50`,
          ).join("\n"),
        },
      }),
    },
    {
      name: "forecast",
      weight: 2,
      request: (random) => ({ path: `/accounts/${below(10, random)}/forecast` }),
    },
  ],
  regressions: [
    {
      name: "library-call",
      functionName: "money",
      file: `${SOURCES}/accounts/StatementService.java`,
      before: `    return amount.toPlainString() + " EUR";`,
      after: `    if (amount.signum() >= 0) return amount.toPlainString() + " EUR";
    var format = java.text.NumberFormat.getCurrencyInstance(Locale.GERMANY);
    return format.format(amount);`,
    },
    {
      name: "more-work",
      functionName: "simulate",
      file: `${SOURCES}/forecast/ForecastService.java`,
      before: "    double[] balances = new double[6000];",
      after: `    // With fewer paths, the lowest outcomes are too uncertain.
    double[] balances = new double[15_500];`,
    },
    {
      name: "quadratic",
      functionName: "withoutBooked",
      file: `${SOURCES}/imports/ImportService.java`,
      before: "    Set<String> known = booked.stream().map(Entry::reference).collect(Collectors.toSet());",
      after: `    List<String> known =
        booked.stream().skip(booked.size() - 3400).map(Entry::reference).toList();`,
    },
    {
      name: "shared-helper",
      functionName: "normalize",
      file: `${SOURCES}/accounts/Payees.java`,
      before: `    String name = BRANCH.matcher(payee).replaceFirst("");`,
      after: `    String name = BRANCH.matcher(payee).replaceFirst("");
    for (String legalForm : new String[] {"ltd", "inc", "gmbh", "plc"}) {
      name = name.replaceAll("(?i)\\\\b" + legalForm + "\\\\b", "");
    }`,
    },
  ],
};
