#include "services/anti-entropy/registry/registry_relay.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin_json.h"

/* A registry first asks its consensus for what is new. */
constexpr unsigned REGISTRY_ANSWER_MS = 3000;
constexpr unsigned PEER_ANSWER_MS = 4000;

/* ---- this node's questions ---- */

static void refuse(struct registry_relay *relay, uint64_t ticket, enum apm_err err, const char *why)
{
    struct buf text;

    buf_init(&text, KIB);
    admin_error_body(&text, why, nullptr);
    admin_answer(relay->env->admin, ticket, err, buf_span(&text));
    buf_release(&text);
}

/* UNREACHABLE as an error would mean this service, so the peer's silence is an answer. */
static void finish_unanswered(struct registry_relay *relay, const char *why)
{
    struct buf text;

    relay->asked.is_active = false;
    buf_init(&text, KIB);
    enum apm_err err = admin_body(json_pack("{s:s}", "unreachable", why), &text);
    admin_answer(relay->env->admin, relay->asked.ticket, err, buf_span(&text));
    buf_release(&text);
}

static void ask(struct registry_relay *relay, uint64_t ticket, uint32_t peer, const char *args)
{
    struct relay_asked *asked = &relay->asked;

    *asked = (struct relay_asked){.is_active = true,
                                  .ticket = ticket,
                                  .peer = peer,
                                  .request = asked->request + 1,
                                  .deadline_ms = clock_mono_ms() + PEER_ANSWER_MS};
    const struct wire_registry_query query = {asked->request, log_text(args)};
    if (!data_peers_send(relay->peers, peer, WIRE_registry_query, &query))
        finish_unanswered(relay, "there is no connection to it");
}

void registry_relay_begin(struct registry_relay *relay, uint64_t ticket, struct span args)
{
    char name[ID_BYTES_MAX + 1] = "";
    json_t *json = admin_args(args);
    char *inner = json_dumps(json_object_get(json, "args"), JSON_COMPACT);
    bool is_complete = json_field_text(json, "peer", name, sizeof(name)) && inner != nullptr &&
                       strlen(inner) <= REGISTRY_ARGS_BYTES_MAX;
    uint32_t peer = feed_roster_index_of(relay->roster, log_text(name));

    if (!is_complete)
        refuse(relay, ticket, APM_ERR_BAD_INPUT, "name a peer, and give short arguments");
    else if (peer == relay->roster->members.members.n || peer == relay->roster->self)
        refuse(relay, ticket, APM_ERR_BAD_INPUT, "the peer is no other validator");
    else if (relay->asked.is_active)
        refuse(relay, ticket, APM_ERR_BUSY, "another handshake is under way: try again shortly");
    else
        ask(relay, ticket, peer, inner);
    free(inner);
    json_decref(json);
}

void registry_relay_on_registry_answer(struct registry_relay *relay, uint32_t from,
                                       const struct wire_registry_answer *message)
{
    struct relay_asked *asked = &relay->asked;

    if (!asked->is_active || from != asked->peer || message->request != asked->request)
        return;
    if (message->body.size == 0) {
        finish_unanswered(relay, "its schema registry does not answer");
        return;
    }
    asked->is_active = false;
    admin_answer(relay->env->admin, asked->ticket, APM_OK, message->body);
}

/* ---- the peers' questions ---- */

void registry_relay_on_registry_query(struct registry_relay *relay, uint32_t from,
                                      const struct wire_registry_query *message)
{
    struct relay_waiting *waiting = &relay->waiting[from];

    if (probe_is_asking(&relay->probe) && relay->served == from)
        return;
    *waiting = (struct relay_waiting){.is_there = true, .request = message->request};
    if (message->args.size > 0)
        memcpy(waiting->args, message->args.data, message->args.size);
}

static void on_offered(void *arg, enum apm_err err, const json_t *body)
{
    struct registry_relay *relay = arg;
    struct relay_waiting *waiting = &relay->waiting[relay->served];
    char *text = err == APM_OK ? json_dumps(body, JSON_COMPACT) : nullptr;
    struct wire_registry_answer answer = {waiting->request, log_text(text)};

    if (answer.body.size > JSON_BYTES_MAX)
        answer.body.size = 0;
    waiting->is_there = false;
    (void)data_peers_send(relay->peers, relay->served, WIRE_registry_answer, &answer);
    free(text);
}

static void serve_next(struct registry_relay *relay, uint64_t now_ms)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX && !probe_is_asking(&relay->probe); i++) {
        relay->served = (relay->served + 1) % VALIDATORS_MAX;
        if (relay->waiting[relay->served].is_there)
            probe_query(&relay->probe, "offer", relay->waiting[relay->served].args, now_ms);
    }
}

/* ---- life ---- */

enum apm_err registry_relay_start(struct registry_relay *relay)
{
    const struct probe_config config = {.zmq = relay->env->zmq,
                                        .loop = relay->env->loop,
                                        .run_dir = relay->env->run_dir,
                                        .service = "apm2-schema-registry",
                                        .answered = on_offered,
                                        .arg = relay,
                                        .budget_ms = REGISTRY_ANSWER_MS};

    return probe_init(&relay->probe, &config);
}

void registry_relay_stop(struct registry_relay *relay)
{
    probe_release(&relay->probe);
}

void registry_relay_turn(struct registry_relay *relay, uint64_t now_ms)
{
    if (relay->asked.is_active && now_ms >= relay->asked.deadline_ms)
        finish_unanswered(relay, "it does not answer");
    probe_turn(&relay->probe, now_ms);
    serve_next(relay, now_ms);
}

uint64_t registry_relay_deadline_ms(const struct registry_relay *relay)
{
    uint64_t probe_ms = probe_deadline_ms(&relay->probe);

    return relay->asked.is_active && relay->asked.deadline_ms < probe_ms ? relay->asked.deadline_ms
                                                                         : probe_ms;
}
