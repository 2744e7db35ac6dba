import csv
import statistics
from collections import Counter

from . import sla
from .models import Ticket

MAX_TICKETS = 440


def write_report(output, queue):
    tickets = list(Ticket.objects.filter(queue=queue).order_by("-pk")[:MAX_TICKETS])
    late = [ticket for ticket in tickets if ticket.answered > sla.deadline(ticket)]
    writer = csv.writer(output)
    writer.writerow(["late", len(late), *answer_hours(tickets)])
    writer.writerows(frequent_customers(tickets))


def answer_hours(tickets):
    hours = [(ticket.answered - ticket.opened).total_seconds() / 3600 for ticket in tickets]
    return statistics.mean(hours), statistics.stdev(hours), statistics.median(hours)


def frequent_customers(tickets):
    counts = Counter(ticket.customer for ticket in tickets)
    return sorted(counts.items(), key=lambda entry: -entry[1])[:20]
