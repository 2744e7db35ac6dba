import { setting, type Values } from "../setting.ts";

export type AzureSettings = Values<typeof azureFields>;

export const azureFields = {
  azureContainerName: setting.string({
    flag: "storage.azure.container-name",
    default: "",
    category: "basic",
    doc: "Name of the Azure Blob Storage container, which must exist.",
  }),
  azureAccountName: setting.string({
    flag: "storage.azure.account-name",
    default: "",
    category: "basic",
    doc: "Name of the storage account.",
  }),
  azureAccountKey: setting.secret({
    flag: "storage.azure.account-key",
    default: "",
    category: "basic",
    doc: "Key of the storage account. Without any credentials, AZURE_… variables, workload identity or a managed identity are used.",
  }),
  azureConnectionString: setting.secret({
    flag: "storage.azure.connection-string",
    default: "",
    doc: "Connection string with a key or a SAS token. It replaces the account, the endpoint and all other credentials.",
  }),
  azureEndpointSuffix: setting.string({
    flag: "storage.azure.endpoint-suffix",
    default: "",
    doc: "Host name that follows the account name. If empty, it is blob.core.windows.net.",
  }),
  azureUserAssignedId: setting.string({
    flag: "storage.azure.user-assigned-id",
    default: "",
    doc: "Client ID of a user-assigned managed identity.",
  }),
  azureTenantId: setting.string({
    flag: "storage.azure.az-tenant-id",
    default: "",
    doc: "Microsoft Entra tenant of a service principal.",
  }),
  azureClientId: setting.string({
    flag: "storage.azure.client-id",
    default: "",
    doc: "Client ID of a service principal.",
  }),
  azureClientSecret: setting.secret({
    flag: "storage.azure.client-secret",
    default: "",
    doc: "Secret of a service principal.",
  }),
};

export function* azureProblems(settings: AzureSettings): Generator<string> {
  if (settings.azureContainerName === "") yield "-storage.azure.container-name must be set";
  if (settings.azureAccountName === "" && settings.azureConnectionString === "")
    yield "-storage.azure.account-name or -storage.azure.connection-string must be set";
  const principal = [settings.azureTenantId, settings.azureClientId, settings.azureClientSecret];
  if (principal.includes("") && principal.some((value) => value !== ""))
    yield "-storage.azure.az-tenant-id, -storage.azure.client-id and -storage.azure.client-secret must be set together";
}
