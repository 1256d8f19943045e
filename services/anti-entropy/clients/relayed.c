#include "services/anti-entropy/clients/relayed.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/observe/report.h"

/* Of an endorsement, for which nobody waits. */
#define NO_TICKET RELAYED_MAX
/* About what a record has beside its report. */
constexpr unsigned RECORD_BYTES = 256;

struct relayed_request {
    struct asker asker; /* without a route: `request` is a ticket of admin.h */
    struct wire_observe_relay message;
    struct reservation reservation;
    uint64_t n_late, n_newer, least_stamp;
    size_t size;
    uint8_t frame[];
};

static void answer(struct relayed *relayed, const struct relayed_request *request, enum apm_err err,
                   struct span body)
{
    const struct asker *asker = &request->asker;
    const struct wire_observe_answer reply = {request->message.request, request->message.route,
                                              log_text(apm_err_name(err)), body};

    if (asker->route_size == 0)
        admin_answer(relayed->env->admin, asker->request, err, body);
    else
        (void)admin_send(relayed->env->admin, span_of(asker->route, asker->route_size),
                         data_peers_encode(relayed->peers, WIRE_observe_answer, &reply));
}

static void refuse(struct relayed *relayed, const struct relayed_request *request, enum apm_err err,
                   const char *text)
{
    struct buf body;

    buf_init(&body, 2u * KIB);
    admin_error_body(&body, text, nullptr);
    answer(relayed, request, err, buf_span(&body));
    buf_release(&body);
}

static void end(struct relayed *relayed, uint64_t ticket)
{
    free(relayed->requests[ticket]);
    relayed->requests[ticket] = nullptr;
    while (relayed->n_used > 0 && relayed->requests[relayed->n_used - 1] == nullptr)
        relayed->n_used--;
}

void relayed_refuse_all(struct relayed *relayed)
{
    for (uint32_t i = 0; i < relayed->n_used; i++)
        if (relayed->requests[i] != nullptr && relayed->requests[i]->message.route.size > 0)
            refuse(relayed, relayed->requests[i], APM_ERR_UNREACHABLE,
                   "apm2-anti-entropy is stopping there");
}

void relayed_release(struct relayed *relayed)
{
    while (relayed->n_used > 0)
        end(relayed, relayed->n_used - 1);
}

/* Returns a free ticket, or RELAYED_MAX. A repetition gets the answer to its first copy. */
static uint32_t find_room(const struct relayed *relayed, const struct relayed_request *request,
                          bool *ret_is_repeat)
{
    const struct wire_observe_relay *message = &request->message;
    uint32_t ticket = relayed->n_used;
    size_t n = 0, n_bytes = request->size;

    for (uint32_t i = relayed->n_used; i-- > 0;) {
        const struct relayed_request *other = relayed->requests[i];
        ticket = other == nullptr ? i : ticket;
        if (other == nullptr)
            continue;
        const size_t weight = other->message.tenant == message->tenant ? 2 : 1;
        n += weight;
        n_bytes += weight * other->size;
        *ret_is_repeat |=
            message->route.size > 0 && other->message.request == message->request &&
            span_eq(span_of(other->frame, other->size), span_of(request->frame, request->size));
    }
    return n < RELAYED_MAX && n_bytes <= RELAYED_BYTES_MAX ? ticket : RELAYED_MAX;
}

void relayed_take(struct relayed *relayed, const struct asker *asker, struct span frame)
{
    struct relayed_request *request = mem_new(1, sizeof(*request) + frame.size);
    bool is_repeat = false;

    request->asker = *asker;
    request->size = frame.size;
    frame.data = memcpy(request->frame, frame.data, frame.size);
    if (!client_request_decode(frame, &request->message, &(struct blobs){.n = 0})) {
        free(request);
        return;
    }
    const uint32_t ticket = find_room(relayed, request, &is_repeat);
    if (request->message.report.size > 0 && !feed_roster_has_reports(relayed->roster)) {
        refuse(relayed, request, APM_ERR_REJECTED, RULES_MOVE_TEXT);
    } else if (!is_repeat && ticket == RELAYED_MAX) {
        refuse(relayed, request, APM_ERR_BUSY, "too many reports and queries are under way");
    } else if (!is_repeat) {
        relayed->requests[ticket] = request;
        relayed->n_used += ticket == relayed->n_used;
        channel_to_worker(relayed->channel, &(struct to_worker){.kind = TO_WORKER_REQUEST,
                                                                .request = {ticket, frame}});
        return;
    }
    free(request);
}

void relayed_query(struct relayed *relayed, uint64_t ticket, struct span args)
{
    if (args.size > READ_ARGS_BYTES_MAX)
        admin_answer(relayed->env->admin, ticket, APM_ERR_TOO_LARGE, span_of(nullptr, 0));
    else
        relayed_take(relayed, &(struct asker){.request = ticket},
                     data_peers_encode(relayed->peers, WIRE_observe_relay,
                                       &(struct wire_observe_relay){.args = args}));
}

void relayed_reply(struct relayed *relayed, const struct client_reply *reply)
{
    answer(relayed, relayed->requests[reply->ticket], reply->error, reply->body);
    end(relayed, reply->ticket);
}

/* ---- reports ---- */

void relayed_settle(void *context, uint64_t ticket, enum apm_err err,
                    const struct wire_observe_put_reply *reply)
{
    struct relayed *relayed = context;

    if (ticket == NO_TICKET)
        return;
    const struct relayed_request *request = relayed->requests[ticket];
    char *text =
        err == APM_OK
            ? mem_printf("{\"feed\":\"%s\",\"seq\":%" PRIu64 ",\"late\":%" PRIu64
                         ",\"newer\":%" PRIu64 ",\"least_stamp\":%" PRIu64 ",\"clock_ms\":%" PRIu64
                         "}",
                         hash_to_text(&reply->feed).text, reply->seq, request->n_late,
                         request->n_newer, request->least_stamp, clock_wall_ms())
            : mem_printf("%.*s", (int)reply->detail.size, (const char *)reply->detail.data);

    channel_to_worker(
        relayed->channel,
        &(struct to_worker){
            .kind = TO_WORKER_WRITTEN,
            .written = {request->reservation, err == APM_ERR_BUSY || err == APM_ERR_REJECTED}});
    if (err == APM_OK)
        answer(relayed, request, err, log_text(text));
    else
        refuse(relayed, request, err, text);
    free(text);
    end(relayed, ticket);
}

static uint64_t own_history(const struct relayed *relayed)
{
    return feeds_share_used(relayed->feeds,
                            log_text(feed_roster_name_of(relayed->roster, relayed->roster->self)),
                            SHARE_TELEMETRY);
}

void relayed_forgive(struct relayed *relayed, const struct feed *feed, uint64_t bytes)
{
    const uint64_t used = own_history(relayed);
    const double left = bytes < used ? 1 - (double)bytes / (double)used : 0;

    if (strcmp(feed->author, feed_roster_name_of(relayed->roster, relayed->roster->self)) != 0)
        return;
    for (uint32_t i = 0; i < RELAYED_TENANTS; i++)
        relayed->written[i] = (uint64_t)((double)relayed->written[i] * left);
}

/* The worker has made the same check for the merged state (requests/room.h). */
static bool charge_tenant(struct relayed *relayed, const struct wire_observe_relay *message)
{
    const uint64_t room = feed_room(message->report.size + RECORD_BYTES, 1);
    uint64_t *written = &relayed->written[message->tenant % RELAYED_TENANTS];
    const uint64_t used = own_history(relayed) + relayed->writer->reserved[SHARE_TELEMETRY];

    if (message->tenant != 0 &&
        !feed_share_admits(conf_bytes(relayed->env->conf, SETTING_author_share), used + room,
                           *written))
        return false;
    *written += room;
    return true;
}

static struct span list_seen(const struct relayed *relayed, struct span space, uint8_t *out)
{
    const uint32_t n = relayed->roster->members.members.n;
    uint64_t newest[VALIDATORS_MAX + 1] = {0};

    for (uint32_t i = 0; i < relayed->feeds->n; i++) {
        const struct feed *feed = relayed->feeds->by_id[i];
        uint64_t *of_author =
            &newest[span_eq(log_text(feed->space), space)
                        ? feed_roster_index_of(relayed->roster, log_text(feed->author))
                        : n];
        *of_author = feed->durable_hlc > *of_author ? feed->durable_hlc : *of_author;
    }
    for (size_t i = 0; i < n; i++) {
        u64_list_set(out, 2 * i,
                     hash64_of(log_text(feed_roster_name_of(relayed->roster, (uint32_t)i))));
        u64_list_set(out, 2 * i + 1, newest[i]);
    }
    return span_of(out, 2 * sizeof(uint64_t) * n);
}

static bool only_removes(const struct wire_signed_report *report)
{
    struct wire_reported item;

    for (size_t cursor = 0; report_next(report, &cursor, &item);)
        if (item.op != REPORT_REMOVE)
            return false;
    return true;
}

static void write_record(struct relayed *relayed, const struct asker *asker, struct span space,
                         struct span claim, struct span report)
{
    uint8_t bytes[2 * sizeof(uint64_t) * VALIDATORS_MAX];
    const struct span seen = list_seen(relayed, space, bytes);
    const struct span payload =
        claim.size > 0 ? data_peers_encode(relayed->peers, WIRE_attested_report,
                                           &(struct wire_attested_report){
                                               seen, {.n = 1, .items = &claim}, report})
                       : data_peers_encode(relayed->peers, WIRE_carried_report,
                                           &(struct wire_carried_report){seen, report});

    observation_writer_take(relayed->writer, asker,
                            &(struct wire_observe_put){.space = space,
                                                       .kind = log_text(FEED_KIND_REPORT),
                                                       .payload = payload});
}

void relayed_endorse(struct relayed *relayed, struct span space, struct span claim)
{
    if (feed_share_of(space) == SHARE_TELEMETRY)
        write_record(relayed, &(struct asker){.request = NO_TICKET, .is_relayed = true}, space,
                     claim, span_of(nullptr, 0));
}

void relayed_write(struct relayed *relayed, const struct admitted_report *admitted)
{
    struct relayed_request *request = relayed->requests[admitted->ticket];
    struct wire_signed_report report;

    request->reservation = admitted->reservation;
    request->n_late = admitted->n_late;
    request->n_newer = admitted->n_newer;
    request->least_stamp = admitted->least_stamp;
    MUST(wire_decode_as(WIRE_signed_report, request->message.report, &report) == WIRE_OK);
    const struct asker asker = {
        .request = admitted->ticket, .is_relayed = true, .makes_room = only_removes(&report)};
    /* Consensus has checked the namespace of a tenant's report, and learns of new ones first. */
    if (request->message.tenant != 0 && feed_share_of(report.space) == SHARE_TELEMETRY &&
        ledger_find(relayed->roster->ledgers, report.space) == nullptr)
        relayed_settle(relayed, admitted->ticket, APM_ERR_BUSY,
                       &(struct wire_observe_put_reply){
                           .detail = log_text("this node is still setting up the new namespace")});
    else if (charge_tenant(relayed, &request->message))
        write_record(relayed, &asker, report.space, admitted->claim, request->message.report);
    else
        relayed_settle(relayed, admitted->ticket, APM_ERR_BUSY,
                       &(struct wire_observe_put_reply){.detail = log_text(FEED_SHARE_TAKEN_TEXT)});
}
