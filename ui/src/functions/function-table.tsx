import { parseFunctionName, type Origin } from "@hearth/analysis";
import type { ServiceAmount } from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";
import { shortServiceName } from "@hearth/reports/text/names";
import { formatShare } from "@hearth/reports/text/numbers";
import { typeParam, type ProfileType } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { OriginSwatch } from "../flame/origin-swatch.tsx";
import { amountFormat, formatMoney } from "./amounts.ts";
import type { Ranking } from "./combine-rankings.ts";

const MAX_SERVICES = 3;

export interface TopFunctions extends Ranking {
  readonly type: ProfileType;
  readonly measure: string;
}

export function FunctionTable({ top }: { readonly top: TopFunctions }): VNode {
  const { functions = [], totalAmount = 0, unit = "", currency = "", type } = top;
  const format = amountFormat(unit, type);
  const hasCosts = top.totalMonthlyCost !== undefined;
  const largest = functions[0]?.amount ?? 0;
  const isLibrary = top.measure === "library";
  const linkOf = (fn: string, { serviceName, profileTypeId = "" }: Json<ServiceAmount> = {}): string =>
    linkTo("service", {
      service: serviceName,
      type: typeParam(profileTypeId),
      ...(isLibrary ? { list: "libraries" } : { fn }),
    });
  return (
    <table class="plain top-functions">
      <thead>
        <tr>
          <th>{isLibrary ? "Library" : "Function"}</th>
          <th class="num column-amount">{type.name}</th>
          <th class="num hide-phone">Share</th>
          {hasCosts && <th class="num column-cost">Per month</th>}
          <th class="column-services hide-phone">Services</th>
        </tr>
      </thead>
      <tbody>
        {functions.map(
          ({ name = "", owner, amount = 0, monthlyCost = 0, services = [], serviceCount = 0 }) => {
            const parsed =
              isLibrary && owner !== "runtime"
                ? { short: name, package: "", file: "" }
                : parseFunctionName(name);
            const moreCount = serviceCount - Math.min(services.length, MAX_SERVICES);
            return (
              <tr key={name}>
                <td>
                  <a class="cut" title={name} href={linkOf(name, services[0])}>
                    <OriginSwatch origin={owner as Origin} packageName={parsed.package} />
                    <b>{parsed.short}</b>{" "}
                    <span class="quiet hide-phone">
                      {name.endsWith("!0x…")
                        ? "all code without symbols; open it to get names"
                        : parsed.file || parsed.package}
                    </span>
                    <small class="quiet cut only-phone">
                      {shortServiceName(services[0]?.serviceName ?? "")}
                      {serviceCount > 1 && ` and ${serviceCount - 1} more`}
                    </small>
                  </a>
                </td>
                <td class="num">
                  <span class="amount" style={{ backgroundSize: `${(100 * amount) / largest}%` }}>
                    {format(amount)}
                  </span>
                </td>
                <td class="num hide-phone">{formatShare(amount / totalAmount)}</td>
                {hasCosts && <td class="num">{formatMoney(monthlyCost, currency)}</td>}
                <td class="column-services hide-phone">
                  {services.slice(0, MAX_SERVICES).map((service, index) => (
                    <>
                      {index > 0 && ", "}
                      <a class="link" title={format(service.amount ?? 0)} href={linkOf(name, service)}>
                        {shortServiceName(service.serviceName ?? "")}
                      </a>
                    </>
                  ))}
                  {moreCount > 0 && <span class="quiet"> and {moreCount} more</span>}
                </td>
              </tr>
            );
          },
        )}
      </tbody>
    </table>
  );
}
