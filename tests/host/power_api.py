"""An HTTPS server that switches the demo nodes, with just enough of Redfish and of the Proxmox VE API for their agents.

usage: power_api.py FOLDER POWER_SOCKET ADDRESS PORT

FOLDER has cert.pem and key.pem. The file FOLDER/NODE, if it exists, names how that node's controller misbehaves: busy,
slow, stuck or suspended."""

import base64
import json
import socket
import ssl
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs

USER = "hapair"
PASSWORD = "api-secret"
MACHINES = {"101": "alpha", "102": "beta"}


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def reply(self, status, body):
        content = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    @staticmethod
    def trouble(node):
        path = Path(sys.argv[1], node)
        return path.read_text() if path.exists() else ""

    def power(self, action, node):
        """Returns whether the node reads as on."""
        trouble = self.trouble(node)
        if trouble == "slow":
            time.sleep(2)
        if trouble in ("stuck", "suspended"):
            return trouble == "stuck"
        with socket.socket(socket.AF_UNIX) as controller:
            controller.connect(sys.argv[2])
            controller.sendall(f"{action} {node}\n".encode())
            return controller.recv(4096).split()[1] == b"on"

    def redfish(self, words, body):
        node = words[3]
        if self.headers["Authorization"] != "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode():
            return self.reply(401, {"error": "unauthorized"})
        if self.trouble(node) == "busy":
            return self.reply(503, {"error": "busy"})
        if body:
            self.power({"On": "on", "ForceOff": "off"}[json.loads(body)["ResetType"]], node)
            return self.reply(200, {})
        state = "PoweringOff" if self.trouble(node) == "stuck" else "On" if self.power("status", node) else "Off"
        reset = {"target": f"/redfish/v1/Systems/{node}/Actions/ComputerSystem.Reset"}
        return self.reply(200, {"PowerState": state, "Actions": {"#ComputerSystem.Reset": reset}})

    def proxmox(self, words, body):
        if words[2:] == ["access", "ticket"]:
            if parse_qs(body.decode()).get("password") != [PASSWORD]:
                return self.reply(401, {"data": None})
            return self.reply(200, {"data": {"ticket": "ticket", "CSRFPreventionToken": "token"}})
        if words[2:] == ["nodes"]:
            return self.reply(200, {"data": [{"node": "host"}]})
        on = self.power({"current": "status", "start": "on", "stop": "off"}[words[-1]], MACHINES[words[5]])
        return self.reply(200, {"data": {"status": "running" if on else "stopped"}})

    def do_GET(self):
        words = self.path.strip("/").split("/")
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        (self.redfish if words[0] == "redfish" else self.proxmox)(words, body)

    do_POST = do_GET


def main():
    server = ThreadingHTTPServer((sys.argv[3], int(sys.argv[4])), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(Path(sys.argv[1], "cert.pem"), Path(sys.argv[1], "key.pem"))
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.handle_error = lambda *_: None  # a client that rejects the certificate
    print("ready", flush=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
