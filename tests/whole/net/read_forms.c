#include "tests/whole/net/read_forms.h"

#include "tests/whole/run/run.h"

static struct {
    bool is_released, was_current;
} nodes[HOSTS_MAX];

void read_forms_start_node(void)
{
    const uint32_t i = this_host()->index;

    nodes[i].is_released = run.has_released_readers && one_in(2);
    nodes[i].was_current |= !nodes[i].is_released;
    if (nodes[i].is_released)
        trace("%s reads as 0.3.0 does", this_host()->name);
}

/* Gives the member a name that nobody knows. */
static void hide_member(uint8_t *frame, size_t size, const char *member)
{
    uint8_t *at = memmem(frame, size, member, strlen(member));

    if (at != nullptr)
        at[1] = '_';
}

void read_forms_receive(const struct net_connection *connection, uint8_t *frame, size_t size)
{
    const uint32_t i = this_host()->index;
    const bool is_released =
        nodes[i].is_released ||
        (run.has_released_readers && connection->ends[NET_DIALER]->host == run.users[1].host);
    struct wire_message message;

    if (wire_decode(span_of(frame, size), &message) != WIRE_OK)
        return;
    if (message.id == WIRE_page_request || message.id == WIRE_stream_request) {
        if (!nodes[i].was_current)
            violation("released forms", "a node of 0.3.0 gets a %s", wire_name(message.id));
        trace_count("form of read",
                    is_released ? "typed, after a downgrade" : wire_name(message.id));
        if (is_released)
            frame[0] = 0; /* to such a node it is malformed */
    } else if (message.id == WIRE_read && is_released) {
        trace_count("form of read", "released");
        hide_member(frame, size, "\"typed\":");
        if (span_eq(message.read.verb, span_of("stream", strlen("stream"))))
            hide_member(frame, size, "\"witness\":");
    }
}
