"""A server subscribes once, and workers publish their results to it, as in n8n. It gets each once and in order."""

from collections.abc import Generator

from apps.browser import Failed
from apps.resp import Reply, call, listen

from story.model.site import Site, Symptom, new_number

REPLIES_PER_ROUTE = 3


class Replies:
    def __init__(self) -> None:
        self._url = ""
        self._must_subscribe = True
        self._channel = ""
        self._messages: Generator[Reply, None, None] | None = None

    def reconnect(self, url: str) -> None:
        """For a new server, and after an outage. Otherwise the subscription must outlast every event."""
        self._url = url
        self._must_subscribe = True

    def receive(self, site: Site) -> None:
        url = self._url
        # after any failure, the old channel may still get a reply
        messages, self._messages = self._messages, None
        sent = [str(new_number()) for _ in range(REPLIES_PER_ROUTE)]
        try:
            if self._must_subscribe or not messages:
                messages = self._subscribe(url)
            for result in sent:
                call(url, "PUBLISH", self._channel, result)
        except OSError as error:
            raise Failed(f"no reply can be published: {error}") from error
        try:
            received = [next(messages) for _ in sent]
        except TimeoutError:
            site.report(Symptom.WRONG_REPLY, f"not all of {sent} have arrived")
        except OSError as error:
            site.report(Symptom.CLOSED_SUBSCRIBER, str(error))
        else:
            expected = [["message", self._channel, result] for result in sent]
            site.expect(Symptom.WRONG_REPLY, received, expected, "the replies")
            self._messages = messages

    def _subscribe(self, url: str) -> Generator[Reply, None, None]:
        self._must_subscribe = url != self._url
        self._channel = f"replies-{new_number()}"
        messages = listen(url, "SUBSCRIBE", self._channel)
        next(messages)
        return messages
