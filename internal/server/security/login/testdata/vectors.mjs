// Prints vectors.json: one login with fixed keys, computed from ADR 0068 and RFC 9180 with Node's crypto module and none of the Go code.
//
//   node vectors.mjs > vectors.json
import { createCipheriv, createHash, createHmac, createPrivateKey, createPublicKey, diffieHellman, sign } from "node:crypto";

const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const hex = (text) => Buffer.from(text, "hex");
const sha256 = (data) => createHash("sha256").update(data).digest();
const hmac = (key, ...parts) => createHmac("sha256", key).update(bytes(...parts)).digest();
const uint64 = (n) => hex(n.toString(16).padStart(16, "0"));
const privateKey = (oid, raw) => createPrivateKey({ key: bytes(hex(`302e020100300506032b65${oid}04220420`), raw), format: "der", type: "pkcs8" });
const x25519 = (name) => privateKey("6e", sha256(name));
const publicOf = (key) => createPublicKey(key).export({ format: "der", type: "spki" }).subarray(-32);

// HPKE in base mode with DHKEM(X25519, HKDF-SHA256), HKDF-SHA256 and AES-256-GCM.
function seal(sender, recipient, info, plain) {
  const kem = bytes("KEM", hex("0020")), suite = bytes("HPKE", hex("002000010002"));
  const extract = (id, salt, label, input) => hmac(salt, "HPKE-v1", id, label, input);
  const expand = (id, key, label, context, n) => hmac(key, [0, n], "HPKE-v1", id, label, context, [1]).subarray(0, n);
  const dh = diffieHellman({ privateKey: sender, publicKey: createPublicKey(recipient) });
  const shared = expand(kem, extract(kem, "", "eae_prk", dh), "shared_secret", bytes(publicOf(sender), publicOf(recipient)), 32);
  const context = bytes([0], extract(suite, "", "psk_id_hash", ""), extract(suite, "", "info_hash", info));
  const secret = extract(suite, shared, "secret", "");
  const cipher = createCipheriv("aes-256-gcm", expand(suite, secret, "key", context, 32), expand(suite, secret, "base_nonce", context, 12));
  return bytes(publicOf(sender), cipher.update(plain), cipher.final(), cipher.getAuthTag());
}

const id = sha256("id").subarray(0, 16), seed = sha256("seed"), origin = "https://db.example:8080";
const text = `rk1-${id.toString("hex")}-${seed.toString("hex")}`;
const signer = privateKey("70", hmac(seed, "rookery key 1 sign")), proof = hmac(seed, "rookery key 1 proof");
const server = x25519("server"), client = x25519("client");

const fields = bytes(id, publicOf(client));
const content = bytes(fields, sign(null, bytes("rookery login 1 request", publicOf(server), fields, origin), signer));
const request = bytes(sha256(publicOf(server)).subarray(0, 8), seal(x25519("request"), server, "rookery login 1 request", content));

const claims = bytes(id, uint64(1_800_000_000), sha256("nonce").subarray(0, 16));
const token = bytes(claims, hmac(sha256("token secret"), "bearer", claims));
const granted = bytes(token, uint64(1800)), reply = bytes(granted, hmac(proof, request, granted));

const binary = {
  Public: publicOf(signer), Proof: proof, ServerPrivate: sha256("server"), ServerPublic: publicOf(server), ClientPrivate: sha256("client"),
  RequestContent: content, Request: request, TokenSecret: sha256("token secret"),
  ResponseContent: reply, Response: seal(x25519("response"), client, "rookery login 1 response", reply),
};
console.log(JSON.stringify({
  Key: `${text}-${sha256(text).toString("hex", 0, 4)}`, Origin: origin, Token: `rkt1.${token.toString("base64url")}`,
  ...Object.fromEntries(Object.entries(binary).map(([name, value]) => [name, value.toString("base64")])),
}, null, 2));
