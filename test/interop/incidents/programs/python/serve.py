"""Serves httpbin or pypiserver, with the first part of each path as the label `endpoint`."""

import os
import sys

import pyroscope
import waitress

if sys.argv[1] == "httpbin":
    from httpbin import app
else:
    import pypiserver

    app = pypiserver.app(roots=["packages"])


def label_endpoint(environ, start_response):
    with pyroscope.tag_wrapper({"endpoint": "/" + environ["PATH_INFO"].split("/")[1]}):
        return app(environ, start_response)


pyroscope.configure(
    application_name=sys.argv[1],
    server_address=os.environ["PYROSCOPE_SERVER_ADDRESS"],
    tags={"pod": os.environ["POD"]},
    gil_only=False,
)
waitress.serve(label_endpoint, host="127.0.0.1", port=int(os.environ["PORT"]))
