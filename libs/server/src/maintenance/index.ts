export { MaintenanceSocket } from "./maintenance-socket.ts";
export { isSocketOf, liveSockets, type RunningServer, serverBehind } from "./server-sockets.ts";
