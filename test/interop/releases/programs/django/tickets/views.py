import json

from django import forms
from django.http import HttpResponse, JsonResponse
from django.shortcuts import get_object_or_404, render
from django.views import View
from django.views.decorators.http import require_GET, require_POST

from . import reports, sla
from .models import Ticket
from .text import format_message, redact
from .triage import find_duplicates, guess_priority


class TicketForm(forms.Form):
    customer = forms.EmailField()
    subject = forms.CharField(max_length=200)
    text = forms.CharField()


class QueueView(View):
    def get(self, request, queue):
        tickets = Ticket.objects.filter(queue=queue).order_by("-pk")[:25]
        rows = [(ticket, redact(ticket.subject), sla.deadline(ticket)) for ticket in tickets]
        return render(request, "tickets/queue.html", {"rows": rows})


@require_GET
def conversation(request, pk):
    ticket = get_object_or_404(Ticket, pk=pk)
    messages = [format_message(message) for message in ticket.messages.all()]
    return JsonResponse({"subject": redact(ticket.subject), "messages": messages})


@require_POST
def triage(request):
    form = TicketForm(json.loads(request.body))
    if not form.is_valid():
        return JsonResponse(form.errors, status=400)
    subject, text = form.cleaned_data["subject"], redact(form.cleaned_data["text"])
    return JsonResponse({"priority": guess_priority(text), "duplicates": find_duplicates(subject)})


@require_GET
def report(request, queue):
    response = HttpResponse(content_type="text/csv")
    reports.write_report(response, queue)
    return response
