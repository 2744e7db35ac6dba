import type { ServiceImpl } from "@connectrpc/connect";
import { InvalidArgumentError } from "@hearth/errors";
import type { SettingsService } from "@hearth/proto/settings/v1";
import { singleTenant } from "@hearth/rpc";
import type { TenantSetting, TenantSettings } from "@hearth/tenant-store";

/** Implements the API through which clients store a tenant's settings as names and values. */
export function settingsService(store: TenantSettings): ServiceImpl<typeof SettingsService> {
  return {
    async get(_, context) {
      return { settings: (await store.list(singleTenant(context), context.signal)).map(toMessage) };
    },
    async set({ setting }, context) {
      if (setting === undefined) throw new InvalidArgumentError("no setting values provided");
      const { name, value, modifiedAt } = setting;
      if (modifiedAt > Number.MAX_SAFE_INTEGER)
        throw new InvalidArgumentError(`modifiedAt must be in Unix milliseconds: modifiedAt=${modifiedAt}`);
      const wanted = { name: checkName(name), value, modifiedUnixMs: Number(modifiedAt) };
      return { setting: toMessage(await store.set(singleTenant(context), wanted, context.signal)) };
    },
    async delete({ name }, context) {
      await store.delete(singleTenant(context), checkName(name), context.signal);
      return {};
    },
  };
}

function checkName(name: string): string {
  if (name === "") throw new InvalidArgumentError("no setting name provided");
  return name;
}

function toMessage({ name, value, modifiedUnixMs }: TenantSetting) {
  return { name, value, modifiedAt: BigInt(modifiedUnixMs) };
}
