import { defineSettings, setting } from "@hearth/config";

/**
 * The settings for mutual TLS between Hearth processes. Each process uses a single certificate,
 * whether it is acting as a client or as a server.
 */
export const internalTlsSettings = defineSettings(
  "Mutual TLS between components",
  {
    caPath: setting.string({
      flag: "server.grpc-tls-ca-path",
      yaml: "server.grpc_tls_config.client_ca_file",
      default: "",
      category: "basic",
      doc: "PEM file with the certificate authorities of the cluster. Together with the next two settings, it enables mutual TLS on -server.grpc-listen-port and for calls to other components.",
    }),
    certPath: setting.string({
      flag: "server.grpc-tls-cert-path",
      yaml: "server.grpc_tls_config.cert_file",
      default: "",
      category: "basic",
      doc: "PEM file with the certificate of this process, valid for both clients and servers.",
    }),
    keyPath: setting.string({
      flag: "server.grpc-tls-key-path",
      yaml: "server.grpc_tls_config.key_file",
      default: "",
      category: "basic",
      doc: "PEM file with the unencrypted private key of the certificate.",
    }),
    serverName: setting.string({
      flag: "server.grpc-tls-server-name",
      yaml: "server.grpc_tls_config.server_name",
      default: "",
      doc: "Name that the certificates of other components must contain. Empty: the host name in their address or SRV record.",
    }),
    allowedNames: setting.list({
      flag: "server.grpc-tls-allowed-names",
      yaml: "server.grpc_tls_config.allowed_names",
      default: [],
      doc: "DNS names or IP addresses, one of which a caller's certificate must have. In *.example.com, the star stands for one label. Empty: -server.grpc-tls-server-name. Without both, mutual TLS needs -auth.secret-file.",
    }),
  },
  ({ caPath, certPath, keyPath }) =>
    new Set([caPath === "", certPath === "", keyPath === ""]).size === 1
      ? []
      : [
          "-server.grpc-tls-ca-path, -server.grpc-tls-cert-path and -server.grpc-tls-key-path must be given together",
        ],
);
