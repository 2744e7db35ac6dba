"""Tickets, and what the agents do with them."""
