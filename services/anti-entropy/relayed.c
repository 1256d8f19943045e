#include "services/anti-entropy/relayed.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/anti-entropy/anti_entropy.h"

struct relayed_request {
    struct asker asker; /* without a route: `request` is a ticket of admin.h */
    struct wire_observe_relay message;
    struct hash receipt; /* of NOTE_CARRY */
    uint64_t n_late;
    size_t size;
    uint8_t frame[];
};

static void answer(struct anti_entropy *entropy, const struct relayed_request *request,
                   enum apm_err err, struct span body)
{
    const struct asker *asker = &request->asker;
    const struct wire_observe_answer reply = {request->message.request, request->message.route,
                                              log_text(apm_err_name(err)), body};

    if (asker->route_size == 0)
        admin_answer(entropy->env->admin, asker->request, err, body);
    else
        (void)admin_send(entropy->env->admin, span_of(asker->route, asker->route_size),
                         anti_entropy_encode(entropy, WIRE_observe_answer, &reply));
}

static void refuse(struct anti_entropy *entropy, const struct relayed_request *request,
                   enum apm_err err, const char *text)
{
    struct buf body;

    buf_init(&body, 2u * KIB);
    admin_error_body(&body, text, NULL);
    answer(entropy, request, err, buf_span(&body));
    buf_release(&body);
}

static void end(struct relayed *relayed, uint64_t ticket)
{
    free(relayed->requests[ticket]);
    relayed->requests[ticket] = NULL;
    while (relayed->n_used > 0 && relayed->requests[relayed->n_used - 1] == NULL)
        relayed->n_used--;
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
        ticket = other == NULL ? i : ticket;
        if (other == NULL)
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

void relayed_take(struct anti_entropy *entropy, const struct asker *asker, struct span frame)
{
    struct relayed *relayed = &entropy->relayed;
    struct relayed_request *request = mem_new(1, sizeof(*request) + frame.size);
    bool is_repeat = false;

    request->asker = *asker;
    request->size = frame.size;
    frame.data = memcpy(request->frame, frame.data, frame.size);
    MUST(wire_decode_as(WIRE_observe_relay, frame, &request->message) == WIRE_OK);
    const uint32_t ticket = find_room(relayed, request, &is_repeat);
    if (request->message.report.size > 0 && !entropy->exchange.config.has_reports) {
        refuse(entropy, request, APM_ERR_REJECTED, REPORT_RULES_TEXT);
    } else if (!is_repeat && ticket == RELAYED_MAX) {
        refuse(entropy, request, APM_ERR_BUSY, "too many reports and queries are under way");
    } else if (!is_repeat) {
        relayed->requests[ticket] = request;
        relayed->n_used += ticket == relayed->n_used;
        server_tell(entropy->link.server,
                    &(struct note){.kind = NOTE_REQUEST, .number = ticket, .bytes = frame});
        return;
    }
    free(request);
}

void relayed_query(void *state, uint64_t ticket, struct span args)
{
    struct anti_entropy *entropy = state;

    if (args.size > READ_ARGS_BYTES_MAX)
        admin_answer(entropy->env->admin, ticket, APM_ERR_TOO_LARGE, span_of(NULL, 0));
    else
        relayed_take(entropy, &(struct asker){.request = ticket},
                     anti_entropy_encode(entropy, WIRE_observe_relay,
                                         &(struct wire_observe_relay){.args = args}));
}

void relayed_answer(struct anti_entropy *entropy, const struct note *note)
{
    answer(entropy, entropy->relayed.requests[note->number], (enum apm_err)note->size, note->bytes);
    end(&entropy->relayed, note->number);
}

/* ---- reports ---- */

void relayed_settle(struct anti_entropy *entropy, uint64_t ticket, enum apm_err err,
                    const struct wire_observe_put_reply *reply)
{
    const struct relayed_request *request = entropy->relayed.requests[ticket];
    char *text =
        err == APM_OK
            ? mem_printf("{\"feed\":\"%s\",\"seq\":%" PRIu64 ",\"late\":%" PRIu64 "}",
                         hash_to_text(&reply->feed).text, reply->seq, request->n_late)
            : mem_printf("%.*s", (int)reply->detail.size, (const char *)reply->detail.data);

    server_tell(entropy->link.server, &(struct note){.kind = NOTE_CARRIED, .id = request->receipt});
    if (err == APM_OK)
        answer(entropy, request, err, log_text(text));
    else
        refuse(entropy, request, err, text);
    free(text);
    end(&entropy->relayed, ticket);
}

void relayed_forgive(struct anti_entropy *entropy, const struct feed *feed, uint64_t bytes)
{
    const uint64_t used = anti_entropy_share_used(entropy, entropy->self, SHARE_TELEMETRY);
    const double left = bytes < used ? 1 - (double)bytes / (double)used : 0;

    if (strcmp(feed->author, anti_entropy_name_of(entropy, entropy->self)) != 0)
        return;
    for (uint32_t i = 0; i < RELAYED_TENANTS; i++)
        entropy->relayed.written[i] = (uint64_t)((double)entropy->relayed.written[i] * left);
}

/* The last quarter of this node's share is for tenants that have taken less than is left. */
static bool charge_tenant(struct anti_entropy *entropy, const struct wire_observe_relay *message,
                          const struct wire_signed_report *report)
{
    const uint64_t max = conf_bytes(entropy->env->conf, SETTING_author_share),
                   used = anti_entropy_share_used(entropy, entropy->self, SHARE_TELEMETRY);
    uint64_t *written = &entropy->relayed.written[message->tenant % RELAYED_TENANTS];

    if (message->tenant != 0 && used > max - max / 4 && used + *written > max)
        return false;
    *written += feed_room(message->report.size, report->items.n);
    return true;
}

static struct span list_seen(const struct anti_entropy *entropy, struct span space, uint8_t *out)
{
    const uint32_t n = entropy->members.members.n;
    uint64_t newest[VALIDATORS_MAX + 1] = {0};

    for (uint32_t i = 0; i < entropy->exchange.feeds.n; i++) {
        const struct feed *feed = entropy->exchange.feeds.by_id[i];
        uint64_t *of_author = &newest[span_eq(log_text(feed->space), space)
                                          ? anti_entropy_index_of(entropy, log_text(feed->author))
                                          : n];
        *of_author = feed->durable_hlc > *of_author ? feed->durable_hlc : *of_author;
    }
    for (size_t i = 0; i < n; i++) {
        mark_put(out, 2 * i, mark_of(log_text(anti_entropy_name_of(entropy, (uint32_t)i))));
        mark_put(out, 2 * i + 1, newest[i]);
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

void relayed_carry(struct anti_entropy *entropy, const struct note *note)
{
    struct relayed_request *request = entropy->relayed.requests[note->number];
    uint8_t seen[2 * sizeof(uint64_t) * VALIDATORS_MAX];
    struct wire_signed_report report;

    request->receipt = note->id;
    request->n_late = note->size;
    MUST(wire_decode_as(WIRE_signed_report, request->message.report, &report) == WIRE_OK);
    const struct asker asker = {
        .request = note->number, .is_relayed = true, .makes_room = only_removes(&report)};
    if (!asker.makes_room && !charge_tenant(entropy, &request->message, &report)) {
        relayed_settle(entropy, note->number, APM_ERR_BUSY,
                       &(struct wire_observe_put_reply){
                           .detail = log_text(
                               "this tenant has filled most of the node's share for observations: "
                               "wait for an anchor, remove values, or raise author_share")});
        return;
    }
    const struct wire_carried_report carried = {list_seen(entropy, report.space, seen),
                                                request->message.report};
    observation_writer_take(
        entropy, &asker,
        &(struct wire_observe_put){
            .space = report.space,
            .kind = log_text(FEED_KIND_REPORT),
            .payload = anti_entropy_encode(entropy, WIRE_carried_report, &carried)});
}
