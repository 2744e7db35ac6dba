export { MaintenanceSocket } from "./maintenance-socket.ts";
export { serverBehind, type RunningServer } from "./running-server.ts";
export { isSocketOf, liveSockets } from "./server-sockets.ts";
