import re
from collections import Counter
from difflib import SequenceMatcher

from .models import Ticket

URGENCY = {"broken": 3, "cannot": 2, "refund": 2, "slow": 1}


def guess_priority(text):
    words = Counter(re.findall(r"\w+", text.lower()))
    score = sum(URGENCY.get(word, 0) * count for word, count in words.items())
    return "urgent" if score > words.total() / 2 else "normal"


def find_duplicates(subject):
    recent = Ticket.objects.order_by("-pk").values_list("pk", "subject")[:40]
    matcher = SequenceMatcher(b=subject)
    scores = {}
    for pk, other in recent:
        matcher.set_seq1(other)
        scores[pk] = matcher.ratio()
    return sorted(scores, key=lambda pk: -scores[pk])[:3]
