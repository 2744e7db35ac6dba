from django.db import models


class Ticket(models.Model):
    queue = models.IntegerField(db_index=True)
    customer = models.EmailField()
    subject = models.CharField(max_length=200)
    priority = models.CharField(max_length=10)
    opened = models.DateTimeField()
    answered = models.DateTimeField()


class Message(models.Model):
    ticket = models.ForeignKey(Ticket, models.CASCADE, related_name="messages")
    text = models.TextField()
