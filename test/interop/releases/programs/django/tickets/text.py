import re

from django.utils.html import linebreaks, urlize

PHONE_NUMBER = re.compile(r"\+?\d[\d ]{7,}\d")


def redact(text):
    return PHONE_NUMBER.sub("[hidden]", text)


def format_message(message):
    return linebreaks(urlize(redact(message.text), autoescape=True))
