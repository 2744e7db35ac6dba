import random
from datetime import datetime, timedelta, timezone

from django.db import connection

from .models import Message, Ticket

WORDS = "printer invoice login password refund broken slow cannot export account mail since update".split()


def populate():
    """Fills the database with the same tickets every time."""
    rng = random.Random(1)
    with connection.schema_editor() as editor:
        editor.create_model(Ticket)
        editor.create_model(Message)
    tickets = []
    for pk in range(1, 2001):
        opened = datetime(2025, 1, 1, tzinfo=timezone.utc) + timedelta(hours=pk)
        tickets.append(
            Ticket(
                pk=pk,
                queue=pk % 4,
                customer=f"customer{rng.randrange(300)}@example.com",
                subject=" ".join(rng.choices(WORDS, k=7)),
                priority=rng.choice(["low", "normal", "urgent"]),
                opened=opened,
                answered=opened + timedelta(hours=rng.randrange(1, 200)),
            )
        )
    Ticket.objects.bulk_create(tickets)
    footer = "\n\nSee https://example.com/help or call +49 30 1234567."
    Message.objects.bulk_create(
        Message(ticket=ticket, text=" ".join(rng.choices(WORDS, k=50)) + footer)
        for ticket in tickets[:200]
        for _ in range(rng.randrange(6, 14))
    )
