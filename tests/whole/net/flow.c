#include "common/platform/os/mem.h"
#include "tests/whole/net/net.h"

/* What CURVE and ZMTP add to a frame, and Ethernet, IP and TCP to a packet. */
constexpr uint64_t FRAME_OVERHEAD_BYTES = 42;
constexpr uint64_t PACKET_OVERHEAD_BYTES = 66;
constexpr uint64_t PACKET_BYTES = 1448;
/* On a fast line, a segment stands for the packets of this time. */
constexpr uint64_t SEGMENT_US = 10 * MS;
/* The kernel still sends so much after its process has closed the socket. */
constexpr uint64_t SEND_BUFFER_BYTES = UINT64_C(128) * KIB;
constexpr size_t ROUTE_LINES = 3;

struct flow_frame {
    struct flow_frame *next;
    size_t size, n_sent;
    uint8_t bytes[];
};

struct flow_segment {
    struct flow_segment *next;
    uint64_t left_us; /* when it has left the last queue */
    uint64_t arrival_us;
    size_t size, n_following;     /* of its frame's bytes */
    struct flow_frame *completed; /* the frame whose last segment this is; or nullptr */
};

/* The lines between two hosts that are narrow at present. */
struct route {
    size_t n;
    struct net_line *lines[ROUTE_LINES];
};

struct net_line net_lines[HOSTS_MAX][2];

static struct flow *busy_flows;
static struct job *carrier; /* nullptr until a line is narrow */
static uint64_t narrowest_lasting_bytes_per_s = NEVER;

static struct bandwidth bandwidth_of(const struct net_line *line)
{
    return true_us < line->passing_until_us ? line->passing : line->lasting;
}

static struct route route_between(const struct host *from, const struct host *to)
{
    struct net_line *const lines[ROUTE_LINES] = {&net_lines[from->index][OUTWARD],
                                                 &net_paths[from->index][to->index].line,
                                                 &net_lines[to->index][INWARD]};
    struct route route = {};

    for (size_t i = 0; i < ROUTE_LINES && from != to; i++)
        if (bandwidth_of(lines[i]).bytes_per_s > 0)
            route.lines[route.n++] = lines[i];
    return route;
}

static struct route route_of(const struct flow *flow)
{
    return route_between(flow->from->host, flow->to->host);
}

uint64_t lines_bytes_per_s(const struct host *from, const struct host *to)
{
    const struct route route = route_between(from, to);
    uint64_t bytes_per_s = NEVER;

    for (size_t i = 0; i < route.n; i++)
        bytes_per_s = least(bytes_per_s, bandwidth_of(route.lines[i]).bytes_per_s);
    return route.n > 0 ? bytes_per_s : 0;
}

uint64_t lines_wait_us(const struct host *from, const struct host *to)
{
    const struct route route = route_between(from, to);
    uint64_t until_us = true_us;

    for (size_t i = 0; i < route.n; i++)
        until_us = most(until_us, route.lines[i]->busy_until_us);
    return until_us - true_us;
}

uint64_t lines_lasting_us(uint64_t n_bytes)
{
    return n_bytes * SECOND / narrowest_lasting_bytes_per_s;
}

/* ---- sending ---- */

/* Returns when these bytes have left the last queue. */
static uint64_t enqueue(const struct route *route, uint64_t n_bytes)
{
    const uint64_t n_packets = (n_bytes + PACKET_BYTES - 1) / PACKET_BYTES;
    uint64_t left_us = true_us;

    for (size_t i = 0; i < route->n; i++) {
        struct net_line *line = route->lines[i];
        line->busy_until_us =
            most(line->busy_until_us, true_us) +
            (n_bytes + n_packets * PACKET_OVERHEAD_BYTES) * SECOND / bandwidth_of(line).bytes_per_s;
        line->carried_bytes += n_bytes;
        left_us = most(left_us, line->busy_until_us);
    }
    return left_us;
}

/* How many bytes the flow may have in the queues. */
static uint64_t window_of(const struct route *route)
{
    uint64_t n_bytes = NEVER;

    for (size_t i = 0; i < route->n; i++) {
        const struct bandwidth bandwidth = bandwidth_of(route->lines[i]);
        n_bytes = least(n_bytes, bandwidth.bytes_per_s * bandwidth.queue_us / SECOND /
                                     most(route->lines[i]->n_flows, 1));
    }
    return most(n_bytes, PACKET_BYTES);
}

static const struct flow_segment *send_segment(struct flow *flow, const struct route *route,
                                               uint64_t size_max)
{
    struct flow_frame *frame = flow->first;
    struct flow_segment *segment = mem_new(1, sizeof(*segment));
    const bool is_first = frame->n_sent == 0;

    segment->size = least(frame->size - frame->n_sent, size_max);
    segment->left_us = enqueue(route, segment->size + is_first * FRAME_OVERHEAD_BYTES);
    flow->arrival_us = segment->arrival_us =
        most(flow->arrival_us,
             segment->left_us + net_draw_delay_us(flow, span_of(frame->bytes, frame->size)));
    flow->held_bytes -= is_first * frame->size;
    flow->n_held -= is_first;
    frame->n_sent += segment->size;
    segment->n_following = frame->size - frame->n_sent;
    if (frame->n_sent == frame->size) {
        segment->completed = frame;
        flow->first = frame->next;
    }
    *(flow->oldest != nullptr ? &flow->newest->next : &flow->oldest) = segment;
    flow->newest = segment;
    return segment;
}

/* Fills the flow's share of the queues. Returns when it may send more. */
static uint64_t send_segments(struct flow *flow)
{
    const struct route route = route_of(flow);
    const uint64_t window = window_of(&route);
    const uint64_t of_line =
        lines_bytes_per_s(flow->from->host, flow->to->host) * SEGMENT_US / SECOND;
    const uint64_t size_max = route.n > 0 ? least(most(of_line, PACKET_BYTES), window) : NEVER;
    uint64_t n_queued = 0, due_us = NEVER;

    for (const struct flow_segment *old = flow->oldest; old != nullptr; old = old->next) {
        if (old->left_us > true_us) {
            n_queued += old->size;
            due_us = least(due_us, old->left_us);
        }
    }
    while (flow->first != nullptr && n_queued < window) {
        const uint64_t open_us = net_await_path(flow, flow->first->size);
        if (flow->connection->noticed_us != NEVER)
            return flow->connection->noticed_us;
        if (open_us > true_us)
            return open_us;
        const struct flow_segment *segment = send_segment(flow, &route, size_max);
        n_queued += segment->size;
        due_us = least(due_us, segment->left_us);
    }
    return flow->first != nullptr ? due_us : NEVER;
}

/* Drops the frames that do not fit into so many bytes. */
static void keep_frames(struct flow *flow, uint64_t n_bytes)
{
    struct flow_frame **place = &flow->first;

    for (; *place != nullptr && (*place)->size - (*place)->n_sent <= n_bytes;
         place = &(*place)->next) {
        n_bytes -= (*place)->size - (*place)->n_sent;
        flow->last = *place;
    }
    while (*place != nullptr) {
        struct flow_frame *frame = *place;
        *place = frame->next;
        free(frame);
    }
}

static void notice_ends(struct flow *flow)
{
    if (flow->to->inbox->is_closed || flow->from->host->is_off ||
        true_us >= flow->connection->noticed_us)
        keep_frames(flow, 0);
    else if (flow->from->inbox->is_closed && !flow->is_orphaned)
        keep_frames(flow, SEND_BUFFER_BYTES);
    flow->is_orphaned = flow->from->inbox->is_closed;
}

/* ---- receiving ---- */

/* Returns when the next segment arrives. */
static uint64_t deliver_segments(struct flow *flow)
{
    while (flow->oldest != nullptr && flow->oldest->arrival_us <= true_us) {
        struct flow_segment *segment = flow->oldest;
        struct flow_frame *frame = segment->completed;
        flow->oldest = segment->next;
        const uint64_t n_counted = flow->posted_bytes > flow->unfinished_bytes ? segment->size
                                   : frame != nullptr                          ? frame->size
                                                                               : 0;
        flow->to->posted_bytes[flow->from->host->index] += n_counted;
        flow->posted_bytes += segment->size;
        flow->unfinished_bytes = frame != nullptr ? 0 : flow->unfinished_bytes + segment->size;
        flow->lacking_bytes = segment->n_following;
        if (frame != nullptr)
            descriptor_post(flow->to->inbox, true_us, flow->connection,
                            span_of(frame->bytes, frame->size));
        free(frame);
        free(segment);
    }
    return flow->oldest != nullptr ? flow->oldest->arrival_us : NEVER;
}

uint64_t flows_unfinished_bytes(const struct net_socket *to, const struct host *from)
{
    uint64_t n_bytes = 0;

    for (const struct flow *flow = busy_flows; flow != nullptr; flow = flow->next_busy)
        if (flow->to == to && flow->from->host == from &&
            flow->posted_bytes > flow->unfinished_bytes)
            n_bytes += flow->unfinished_bytes;
    return n_bytes;
}

/* ---- the job that moves all segments ---- */

static void count_flows(void)
{
    for (unsigned pass = 0; pass < 2; pass++) {
        for (const struct flow *flow = busy_flows; flow != nullptr; flow = flow->next_busy) {
            const struct route route = route_of(flow);
            const bool is_sending = flow->first != nullptr && flow->connection->noticed_us == NEVER;
            for (size_t i = 0; i < route.n; i++)
                route.lines[i]->n_flows = pass == 0 ? 0 : route.lines[i]->n_flows + is_sending;
        }
    }
}

static void *carry(void *unused)
{
    for (;;) {
        uint64_t due_us = NEVER;
        count_flows();
        for (struct flow **place = &busy_flows; *place != nullptr;) {
            struct flow *flow = *place;
            notice_ends(flow);
            if (flow->first != nullptr)
                due_us = least(due_us, send_segments(flow));
            due_us = least(due_us, deliver_segments(flow));
            flow->is_busy = flow->first != nullptr || flow->oldest != nullptr;
            if (flow->is_busy)
                place = &flow->next_busy;
            else
                *place = flow->next_busy;
        }
        job_wait(nullptr, due_us);
    }
    return nullptr;
}

void line_narrow(struct net_line *line, struct bandwidth bandwidth, uint64_t until_us)
{
    if (carrier == nullptr)
        carrier = job_start(process_new(host_named("admin")), carry, nullptr);
    if (until_us == NEVER) {
        line->lasting = bandwidth;
        narrowest_lasting_bytes_per_s = least(narrowest_lasting_bytes_per_s, bandwidth.bytes_per_s);
    } else {
        line->passing = bandwidth;
        line->passing_until_us = until_us;
    }
}

bool flow_take(struct flow *flow, struct span bytes)
{
    if (carrier == nullptr || (!flow->is_busy && route_of(flow).n == 0))
        return false;
    struct flow_frame *frame = mem_resize(nullptr, sizeof(*frame) + bytes.size);

    *frame = (struct flow_frame){.size = bytes.size};
    memcpy(frame->bytes, bytes.data, bytes.size);
    situation("a frame waits behind a MiB on a narrow line", flow->held_bytes >= MIB);
    *(flow->first != nullptr ? &flow->last->next : &flow->first) = frame;
    flow->last = frame;
    flow->held_bytes += bytes.size;
    flow->n_held++;
    if (!flow->is_busy) {
        flow->is_busy = true;
        flow->next_busy = busy_flows;
        busy_flows = flow;
    }
    job_wake_at(carrier, true_us);
    return true;
}
