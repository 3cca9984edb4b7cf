"""Keeps the settings of an application up to date while it runs."""

from shared.connect import start
from shared.follow import follow

LOG_LEVELS = ("debug", "info", "warn")


def parse(values):
    """Checks all settings, so that the application never runs with half of a change."""
    level = values.get("log-level", "info")
    if level not in LOG_LEVELS:
        raise ValueError(f'log-level is "{level}"; expected debug, info or warn')
    limit = values.get("rate-limit", "100")
    if not limit.isdecimal() or int(limit) < 1:
        raise ValueError(f'rate-limit is "{limit}"; expected a whole number above 0')
    return {"log_level": level, "rate_limit": int(limit)}


def main():
    [application] = start("configuration APPLICATION")
    try:
        for revision, values in follow(f"/configuration/{application}/"):
            try:
                settings = parse(values)
            except ValueError as error:
                print(f"revision {revision} refused: {error}")
                continue
            # Here the application applies its new settings.
            print(f"revision {revision} in use: log-level={settings['log_level']} rate-limit={settings['rate_limit']}")
    finally:
        print("stopped")


main()
