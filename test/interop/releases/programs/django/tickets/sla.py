from datetime import date, timedelta

HOLIDAYS = [date(2025, month, 1) for month in range(1, 13)]
POLICIES = {
    priority: {"hours": hours, "days": [0, 1, 2, 3, 4], "opens": 9, "closes": 17, "holidays": HOLIDAYS}
    for priority, hours in [("low", 24), ("normal", 8), ("urgent", 2)]
}


def policy_for(ticket):
    return POLICIES[ticket.priority]


def deadline(ticket):
    policy = policy_for(ticket)
    time, left = ticket.opened, policy["hours"]
    while left > 0:
        if time.weekday() in policy["days"] and policy["opens"] <= time.hour < policy["closes"]:
            left -= time.date() not in policy["holidays"]
        time += timedelta(hours=1)
    return time
