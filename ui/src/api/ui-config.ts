/** The response of `GET /ui/config`. If the tenant is known, the UI's page contains it too. */
export interface UiConfig {
  readonly multitenancyEnabled: boolean;
  /** The request's tenants, joined by `|`. It is empty if the request must name one but did not. */
  readonly tenant: string;
  /** The longest time range that the tenant may query, or 0 if there is no limit. */
  readonly maxQueryLengthMs: number;
  /** How far back the tenant may query, or 0 if there is no limit. */
  readonly maxQueryLookbackMs: number;
}
