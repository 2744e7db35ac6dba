import { expect, it } from "@jest/globals";
import { cpuQuota } from "./container-limits.ts";

const V1 = { "cpu/cpu.cfs_quota_us": "250000\n", "cpu/cpu.cfs_period_us": "100000\n" };

it.each<[string, string, Record<string, string>, number]>([
  ["no cgroups", "", {}, Infinity],
  ["v2 without a quota", "0::/\n", { "cpu.max": "max 100000\n" }, Infinity],
  ["v2 with half a processor", "0::/\n", { "cpu.max": "50000 100000\n" }, 0.5],
  ["v2 with a lower quota above", "0::/a/b\n", { "a/b/cpu.max": "4 1\n", "a/cpu.max": "2 1\n" }, 2],
  ["v1 without a quota", "1:cpu:/\n", { ...V1, "cpu/cpu.cfs_quota_us": "-1\n" }, Infinity],
  ["v1 in a container", "5:cpuset:/x\n4:cpuacct,cpu:/docker/abc\n0::/\n", V1, 2.5],
])("reads the CPU quota of %s", (_, membership, files, cpus) => {
  const read = (path: string): string =>
    path === "/proc/self/cgroup" ? membership : (files[path.replace("/sys/fs/cgroup/", "")] ?? "");
  expect(cpuQuota(read)).toBe(cpus);
});
