from django.urls import path

from tickets import views

urlpatterns = [
    path("queues/<int:queue>", views.QueueView.as_view(), name="queue"),
    path("tickets/<int:pk>", views.conversation, name="conversation"),
    path("triage", views.triage, name="triage"),
    path("reports/<int:queue>", views.report, name="report"),
]
