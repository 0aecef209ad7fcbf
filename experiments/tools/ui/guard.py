"""Refuses every request that does not come from the user who started the server.

Other users of the machine lack the token. Other web pages lack it too, but the browser may add our cookie to their
requests: a page on another port of this machine counts as the same site. The headers that name the sender stop those,
and the Host header stops a name that was rebound to 127.0.0.1.
"""

from secrets import compare_digest
from typing import NamedTuple

from flask import Response, request
from werkzeug.exceptions import Forbidden, MethodNotAllowed, UnsupportedMediaType

HOST = "127.0.0.1"
HEADERS = {
    "Cache-Control": "no-store",
    "Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'",  # a page brings its own
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
    "X-Frame-Options": "DENY",
}


class Guard(NamedTuple):
    """The port and the secret of one server."""

    port: int
    token: str

    @property
    def cookie(self) -> str:
        """The cookie's name. Browsers share cookies between ports, and two servers may run at once."""
        return f"splitbrain-{self.port}"

    def check_request(self) -> None:
        """Raise an HTTP error unless the current request may be answered."""
        host = request.headers.get("Host", "")
        if host not in (f"{name}:{self.port}".removesuffix(":80") for name in (HOST, "localhost")):
            raise Forbidden(f"This server responds only as {HOST}:{self.port}.")
        if request.origin not in (None, f"http://{host}"):
            raise Forbidden("This server accepts requests only from its own pages.")
        if not self._is_token(request.args.get("token")) and not self._has_own_cookie():
            raise Forbidden("Open the address that `splitbrain ui` printed, with its token. Then this one works too.")
        if request.method not in ("GET", "HEAD", "POST"):
            raise MethodNotAllowed(["GET", "HEAD", "POST"])
        if request.method == "POST" and not request.is_json:  # which no form can send
            raise UnsupportedMediaType("Send changes as application/json.")

    def add_headers(self, response: Response) -> Response:
        """Add the security headers, and the cookie if the address has the token."""
        for name, value in HEADERS.items():
            response.headers.setdefault(name, value)
        if self._is_token(request.args.get("token")) and response.status_code != Forbidden.code:
            response.set_cookie(self.cookie, self.token, httponly=True, samesite="Strict")
        return response

    def _has_own_cookie(self) -> bool:
        is_own = request.headers.get("Sec-Fetch-Site", "none") in ("none", "same-origin")
        return is_own and any(map(self._is_token, request.cookies.getlist(self.cookie)))

    def _is_token(self, given: str | None) -> bool:
        return given is not None and given.isascii() and compare_digest(given, self.token)
