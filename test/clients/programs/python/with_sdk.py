import os

import pyroscope

import work

pyroscope.configure(
    application_name=os.environ["SERVICE"],
    server_address=os.environ["SERVER_URL"],
    tags={"region": "eu"},
)
with pyroscope.tag_wrapper({"task": "checkout"}):
    work.main()
pyroscope.shutdown()
