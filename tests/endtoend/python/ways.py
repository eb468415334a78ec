"""redis-py over TLS, over a Unix socket and through a Sentinel that speaks TLS. Ends with 0 when every answer is right."""
import sys

from redis import Redis, Sentinel

port, sentinel_port, path, authority, certificate, key = sys.argv[1:]
tls = dict(ssl=True, ssl_ca_certs=authority, ssl_certfile=certificate, ssl_keyfile=key)
sentinel = Sentinel([("127.0.0.1", int(sentinel_port))], sentinel_kwargs=tls, **tls)

assert Redis("127.0.0.1", int(port), **tls).incr("redis-py") == 1
assert Redis(unix_socket_path=path).incr("redis-py") == 2
assert sentinel.master_for("mymaster").incr("redis-py") == 3
assert sentinel.slave_for("mymaster").get("redis-py") == b"3"
