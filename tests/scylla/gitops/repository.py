"""A Git repository that a controller can clone over HTTP."""
import gzip
import socket
import subprocess
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import BaseServer

from support.kube.sandbox import Sandbox

PORT = 8000
BRANCH = "main"


class Repository:
    def __init__(self, box: Sandbox, host: str) -> None:
        self.box = box
        self.folder = box.plane.folder / f"{box.name}.git"
        self.url = f"http://{host}:{PORT}/db.git"

        self.folder.mkdir()
        self.git("init", "--initial-branch", BRANCH)
        box.listen((host, PORT), self.serve)

    def git(self, *arguments: str) -> str:
        author = ["-c", "user.name=test", "-c", "user.email=test@localhost"]
        return self.box.plane.run("git", "-C", str(self.folder), *author, *arguments)

    def commit(self, files: dict[str, str]) -> str:
        """Returns the hash of the new commit."""
        for name, text in files.items():
            path = self.folder / name
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)

        self.git("add", "--all")
        self.git("commit", "--message", "Change the database")
        return self.git("rev-parse", "HEAD").strip()

    def serve(self, link: socket.socket) -> None:
        Fetch(link, link.getpeername(), Served(self.folder))


class Served(BaseServer):
    def __init__(self, folder: Path) -> None:
        self.folder = folder


class Fetch(BaseHTTPRequestHandler):
    """Answers the two requests of a fetch in Git's smart protocol."""

    server: Served

    def do_GET(self) -> None:
        references = self.upload_pack(b"", "--advertise-refs")
        self.answer("advertisement", b"001e# service=git-upload-pack\n0000" + references)

    def do_POST(self) -> None:
        wishes = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Content-Encoding"] == "gzip":
            wishes = gzip.decompress(wishes)

        self.answer("result", self.upload_pack(wishes))

    def upload_pack(self, stdin: bytes, *options: str) -> bytes:
        # A shallow fetch ends its first round early, which git reports as an error after a valid answer.
        command = ["git", "upload-pack", "--stateless-rpc", *options, str(self.server.folder)]
        return subprocess.run(command, input=stdin, capture_output=True, check=False).stdout

    def answer(self, kind: str, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Type", f"application/x-git-upload-pack-{kind}")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass
