import {
  ContainerClient,
  StorageSharedKeyCredential,
  type StoragePipelineOptions,
} from "@azure/storage-blob";
import type { AzureSettings } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import { outboundAgent } from "@hearth/rpc/outbound";

export interface Container {
  readonly client: ContainerClient;
  /** A description of the client's credentials. The description contains no secrets. */
  readonly identity: string;
}

/**
 * Creates an Azure SDK client for the container, with the credentials selected by the settings.
 * This does not send any requests.
 *
 * @throws {FailedPreconditionError} if the connection string is malformed.
 */
export async function openContainer(settings: AzureSettings): Promise<Container> {
  if (settings.azureConnectionString !== "") return fromConnectionString(settings);
  const host = `${settings.azureAccountName}.${settings.azureEndpointSuffix || "blob.core.windows.net"}`;
  const [credential, identity] = await credentialOf(settings);
  const url = `https://${host}/${settings.azureContainerName}`;
  return { client: new ContainerClient(url, credential, optionsFor(url)), identity };
}

/** The SDK leaves retries to us, and doesn't choose a proxy when it is given an agent. */
function optionsFor(url: string): StoragePipelineOptions & { agent: unknown } {
  return { retryOptions: { maxTries: 1 }, agent: outboundAgent(new URL(url), { keepAlive: true }) };
}

function fromConnectionString({ azureConnectionString, azureContainerName }: AzureSettings): Container {
  try {
    const text = azureConnectionString.trim();
    const { url } = new ContainerClient(text, azureContainerName);
    const client = new ContainerClient(text, azureContainerName, optionsFor(url));
    return { client, identity: "the account in -storage.azure.connection-string" };
  } catch (error) {
    if (error instanceof FailedPreconditionError) throw error;
    throw new FailedPreconditionError(
      "-storage.azure.connection-string is malformed; copy it from the storage account's access keys",
    );
  }
}

async function credentialOf(
  settings: AzureSettings,
): Promise<[credential: ContainerClient["credential"], identity: string]> {
  const { azureAccountName: account, azureAccountKey: key, azureUserAssignedId: assignedId } = settings;
  if (key !== "") return [new StorageSharedKeyCredential(account, key), `account ${account}`];
  const { ClientSecretCredential, DefaultAzureCredential, ManagedIdentityCredential } =
    await import("@azure/identity");
  const { azureTenantId: tenant, azureClientId: clientId, azureClientSecret: secret } = settings;
  if (secret !== "")
    return [new ClientSecretCredential(tenant, clientId, secret), `service principal ${clientId}`];
  if (assignedId !== "") return [new ManagedIdentityCredential(assignedId), `managed identity ${assignedId}`];
  return [new DefaultAzureCredential(), "the default Azure credential"];
}
