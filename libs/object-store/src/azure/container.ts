import {
  ContainerClient,
  StorageSharedKeyCredential,
  type StoragePipelineOptions,
} from "@azure/storage-blob";
import type { AzureSettings } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";

export interface Container {
  readonly client: ContainerClient;
  /** A description of the client's credentials. The description contains no secrets. */
  readonly identity: string;
}

const NO_RETRIES: StoragePipelineOptions = { retryOptions: { maxTries: 1 } };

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
  return {
    client: new ContainerClient(`https://${host}/${settings.azureContainerName}`, credential, NO_RETRIES),
    identity,
  };
}

function fromConnectionString({ azureConnectionString, azureContainerName }: AzureSettings): Container {
  try {
    const client = new ContainerClient(azureConnectionString.trim(), azureContainerName, NO_RETRIES);
    return { client, identity: "the account in -storage.azure.connection-string" };
  } catch {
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
