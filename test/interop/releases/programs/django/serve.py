"""A help desk, with a queue of tickets, conversations, triage and a report."""

import os

import django
import pyroscope
import waitress
from django.core.wsgi import get_wsgi_application

os.environ["DJANGO_SETTINGS_MODULE"] = "helpdesk.settings"
django.setup()

from tickets.sample_data import populate

populate()
pyroscope.configure(
    application_name="helpdesk",
    server_address=os.environ["PYROSCOPE_SERVER_ADDRESS"],
    tags={"pod": os.environ["POD"]},
    mem_enabled=True,
)
waitress.serve(get_wsgi_application(), host="127.0.0.1", port=int(os.environ["PORT"]))
