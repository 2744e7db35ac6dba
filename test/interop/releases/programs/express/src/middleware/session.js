import { createHmac } from "node:crypto";

export function readSession(request, response, next) {
  const reader = request.get("x-api-key") ?? "guest";
  const signature = createHmac("sha256", "magazine").update(reader).digest("base64url");
  response.cookie("session", `${reader}.${signature}`, { httpOnly: true, sameSite: "lax" });
  response.locals.reader = reader;
  next();
}
