/* Invitations: an operator makes them here, their holders ask here, and T0 hears of it. */
#include "services/consensus/invitations/inviting.h"

#include <stdlib.h>

#include "common/platform/json/json_input.h"
#include "common/platform/json/json_field.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/observation_client.h"
#include "common/pure/base/must.h"
#include "common/pure/event/approval.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/governance/notice.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/query/query.h"

constexpr unsigned RETRY_MS = 2000;

static enum apm_err refuse_until_ready(struct buf *ret_body)
{
    return admin_refuse(ret_body, APM_ERR_BUSY, "this node is not running consensus yet",
                        "try again");
}

/* ---- the operator's side ---- */

/* What became of earlier invitations of this id: one that nobody used is replaced by a new one, and
 * whoever used one has asked with a card that T0 may approve, or the next one. */
static json_t *earlier_json(const struct inviter *inviter, const char *id)
{
    const struct invitations *invitations = &inviter->invitations;
    json_t *earlier = json_pack("{s:b, s:[]}", "is_replaced", 0, "asked_from");

    for (uint32_t i = 0; i < invitations->n; i++) {
        const struct invitation *invitation = &invitations->list[i];
        if (strcmp(invitation->id, id) != 0 ||
            driver_now_ms(inviter->driver) >= invitation->expires_at_ms)
            continue;
        if (invitation->is_spent)
            json_array_append_new(json_object_get(earlier, "asked_from"),
                                  json_string(invitation->card.address));
        else
            json_object_set_new(earlier, "is_replaced", json_true());
    }
    return earlier;
}

/* What the token needs beside the id. */
static json_t *invitation_json(const struct inviter *inviter, const struct hash *secret,
                               uint64_t expires_at_ms)
{
    const struct card *self = &inviter->roster->card;
    const struct curve_key *curve = &self->services[CARD_CONSENSUS].curve;

    return json_pack("{s:o, s:o, s:s, s:i, s:o, s:I}", "secret", json_of_hex(secret->b, 32),
                     "chain_id", json_of_hex(inviter->roster->genesis->chain.b, 32), "address",
                     self->address, "client_port", (int)self->client_port, "curve",
                     json_of_hex(curve->b, 32), "expires_at_ms", (json_int_t)expires_at_ms);
}

static bool is_known_id(const struct inviter *inviter, const char *id)
{
    for (uint32_t i = 0; i < inviter->roster->members->n; i++)
        if (strcmp(inviter->roster->members->cards[i].id, id) == 0)
            return true;
    return false;
}

static enum apm_err invite(struct inviter *inviter, const char *id, uint64_t ttl_ms,
                           struct buf *ret_body)
{
    struct error_detail detail = {""};
    const struct invitation_life life = {driver_now_ms(inviter->driver), ttl_ms};
    struct hash secret;

    if (ttl_ms == 0 || ttl_ms > INVITATION_LIFE_MAX_MS)
        return admin_refuse(ret_body, APM_ERR_BAD_INPUT, "an invitation lives 24 hours at most",
                            nullptr);
    if (inviter->roster->self >= inviter->roster->members->n)
        return admin_refuse(ret_body, APM_ERR_REJECTED,
                            "this node is no validator: it can invite nobody",
                            "type it on the host of a validator");
    if (is_known_id(inviter, id))
        return admin_refuse(ret_body, APM_ERR_BAD_INPUT, "a validator has this id already",
                            "choose another --id, or remove that one first");
    json_t *earlier = earlier_json(inviter, id);
    enum apm_err err = invitations_add(&inviter->invitations, id, life, &secret, &detail);
    if (err != APM_OK) {
        json_decref(earlier);
        return admin_refuse(ret_body, err, detail.text, nullptr);
    }
    LOG_INFO("invited", F_STR("id", id), F_U64("ttl_ms", ttl_ms));
    json_t *body = invitation_json(inviter, &secret, life.now_ms + ttl_ms);
    json_object_set_new(body, "earlier", earlier);
    return admin_body(body, ret_body);
}

static enum apm_err revoke_invitation(struct inviter *inviter, const char *id, struct buf *ret_body)
{
    struct error_detail detail = {""};
    enum apm_err err =
        invitations_revoke(&inviter->invitations, id, driver_now_ms(inviter->driver), &detail);
    if (err != APM_OK)
        return admin_refuse(
            ret_body, err, detail.text,
            "it is revoked on the node that gave it; what was asked with it is withdrawn "
            "with `apm2 governance withdraw`");
    LOG_INFO("invitation_revoked", F_STR("id", id));
    return admin_body(json_pack("{s:b}", "revoked", 1), ret_body);
}

enum apm_err query_invite(struct inviter *inviter, struct query_args *args, struct buf *ret_body)
{
    char id[ID_BYTES_MAX + 1];

    if (inviter->driver->phase != NODE_RUNNING)
        return refuse_until_ready(ret_body);
    if (!query_text(args, "id", id) || !card_id_is_valid(id))
        return admin_refuse(ret_body, APM_ERR_BAD_INPUT,
                            "id: use letters, digits, '.', '_' and '-', 64 at most", nullptr);
    return query_flag(args, "revoke")
               ? revoke_invitation(inviter, id, ret_body)
               : invite(inviter, id, query_u64(args, "ttl_ms", INVITATION_LIFE_MAX_MS), ret_body);
}

/* ---- the holder's side ---- */

static struct invitation *find(struct inviter *inviter, struct query_args *args,
                               struct buf *ret_body)
{
    struct invitations *invitations = &inviter->invitations;
    struct invitation *invitation = nullptr;
    struct hash secret;

    if (query_hash(args, "secret", &secret))
        invitation = invitations_find(invitations, &secret, driver_now_ms(inviter->driver));
    if (invitation == nullptr)
        admin_error_body(ret_body,
                         "this node knows no such invitation: it has expired or was revoked",
                         "ask for another one");
    return invitation;
}

enum apm_err query_invited(struct inviter *inviter, struct query_args *args, struct buf *ret_body)
{
    struct error_detail detail = {""};
    json_t *genesis = nullptr;

    if (find(inviter, args, ret_body) == nullptr)
        return APM_ERR_DENIED;
    enum apm_err err = json_input_file(conf_str(inviter->env->conf, SETTING_genesis),
                                       JSON_BYTES_MAX, 0, &genesis, &detail);
    if (err != APM_OK)
        return admin_refuse(ret_body, err, "the genesis file cannot be sent",
                            "copy it from another node by hand");
    return admin_body(json_pack("{s:o}", "genesis", genesis), ret_body);
}

static union event_payload wish_of(const struct invitation *invitation,
                                   uint8_t card[CARD_BYTES_MAX])
{
    union event_payload payload = {.ValidatorAdded = {.expires_at_ms = invitation->expires_at_ms}};

    payload.ValidatorAdded.card = span_of(card, card_to_record(&invitation->card, card));
    return payload;
}

/* Has T0 approved the card, and does the node take part by now? */
static const char *progress_of(const struct inviter *inviter, const struct card *card)
{
    const struct authority *authority = replica_authority(inviter->replica);
    struct card_view view;
    struct verdict verdict;
    uint32_t cursor = 0;

    while (authority_next_card(authority, &cursor, &view)) {
        if (!key_eq(&view.member.key, &card->key))
            continue;
        if (view.is_candidate)
            return "approved";
        status_judge(inviter->status, &verdict);
        for (uint32_t i = 0; i < inviter->roster->members->n; i++)
            if (key_eq(&inviter->roster->members->cards[i].key, &card->key) &&
                (verdict.working & (UINT64_C(1) << i)) != 0)
                return "works";
        return "validator";
    }
    return "asked";
}

/* Whether T0 has taken back the request with this card and expiry. */
static enum outcome judge_request(const struct inviter *inviter, const struct card *card,
                                  uint64_t expires_at_ms)
{
    const struct authority *authority = replica_authority(inviter->replica);
    uint8_t record[CARD_BYTES_MAX];
    const union event_payload wish = {
        .ValidatorAdded = {.card = span_of(record, card_to_record(card, record)),
                           .expires_at_ms = expires_at_ms}};
    const struct hash id =
        approval_content(&inviter->roster->genesis->chain, EVENT_ValidatorAdded, &wish);

    if (authority_is_void(authority, &id))
        return OUTCOME_PROPOSAL_VOID;
    return authority_is_bound_to_former_t0(authority, expires_at_ms) ? OUTCOME_ROOT_SET_REPLACED
                                                                     : OUTCOME_APPLIED;
}

/* Of a new request. It is bound to the T0 keys in force, if the rules allow that. */
static uint64_t choose_expiry(const struct inviter *inviter, const struct card *card)
{
    const struct authority *authority = replica_authority(inviter->replica);
    const struct binding binding = {t0_digest(authority_t0(authority)),
                                    driver_next_block_ms(inviter->driver)};
    uint64_t expires_at_ms = binding.at_ms + REQUEST_LIFE_MS;

    if (authority_parameters(authority)->rules_version < RULES_VOIDING)
        return expires_at_ms;
    do
        expires_at_ms = binding_expiry(&binding, expires_at_ms - 1);
    while (judge_request(inviter, card, expires_at_ms) != OUTCOME_APPLIED);
    return expires_at_ms;
}

static enum apm_err take_card(struct inviter *inviter, struct invitation *invitation,
                              const struct card *card, struct buf *ret_body)
{
    struct error_detail detail = {""};
    uint8_t record[CARD_BYTES_MAX];
    bool is_new = !invitation->is_spent;

    if (is_new) {
        enum outcome outcome = authority_judge_card(replica_authority(inviter->replica),
                                                    span_of(record, card_to_record(card, record)));
        if (outcome != OUTCOME_APPLIED)
            return admin_refuse(
                ret_body, APM_ERR_REJECTED, outcome_text((uint8_t)outcome),
                outcome == OUTCOME_VALIDATOR_KEY_USED
                    ? "on the new host, stop the node and move the files of its key away; "
                      "then type this again: it makes new ones"
                    : "a new node has an address and keys of its own");
    }
    enum apm_err err = invitations_spend(&inviter->invitations, invitation, card,
                                         choose_expiry(inviter, card), &detail);
    if (err != APM_OK) {
        LOG_WARN("join_refused", F_STR("id", card->id), F_STR("detail", detail.text));
        return admin_refuse(
            ret_body, err, detail.text,
            "ask for another invitation; T0 sees the key of each card before it approves");
    }
    if (is_new)
        LOG_INFO("join_asked", F_STR("id", card->id), F_STR("address", card->address));
    return APM_OK;
}

static enum apm_err read_card(struct query_args *args, struct card *ret_card,
                              struct error_detail *detail)
{
    const json_t *json = query_json(args);
    enum apm_err err = card_from_json(json_object_get(json, "card"), ret_card, detail);

    if (err == APM_OK && !card_verify(ret_card))
        err = explain(detail, APM_ERR_BAD_INPUT, "the card is not signed by its own key");
    return err;
}

enum apm_err query_join(struct inviter *inviter, struct query_args *args, struct buf *ret_body)
{
    struct error_detail detail = {""};
    uint8_t record[CARD_BYTES_MAX];
    struct card card;

    if (inviter->driver->phase != NODE_RUNNING)
        return refuse_until_ready(ret_body);
    struct invitation *invitation = find(inviter, args, ret_body);
    if (invitation == nullptr)
        return APM_ERR_DENIED;
    enum apm_err err = read_card(args, &card, &detail);
    if (err != APM_OK)
        return admin_refuse(ret_body, err, detail.text, "`apm2 consensus keygen` makes a card");
    err = take_card(inviter, invitation, &card, ret_body);
    if (err != APM_OK)
        return err;
    const char *progress = progress_of(inviter, &card);
    const enum outcome outcome = judge_request(inviter, &card, invitation->expires_at_ms);
    if (strcmp(progress, "asked") == 0 && outcome != OUTCOME_APPLIED)
        return admin_refuse(ret_body, APM_ERR_REJECTED, outcome_text((uint8_t)outcome),
                            "ask for another invitation");
    const union event_payload wish = wish_of(invitation, record);
    const struct hash id =
        approval_content(&inviter->roster->genesis->chain, EVENT_ValidatorAdded, &wish);
    return admin_body(json_pack("{s:s, s:s, s:s, s:I, s:I}", "state", progress, "node",
                                inviter->roster->card.id, "proposal", hash_to_text(&id).text,
                                "expires_at_ms", (json_int_t)invitation->expires_at_ms, "height",
                                (json_int_t)inviter->driver->view.committed.height),
                      ret_body);
}

enum apm_err query_judge_card(const struct inviter *inviter, struct query_args *args,
                              struct buf *ret_body)
{
    struct error_detail detail = {""};
    uint8_t record[CARD_BYTES_MAX];
    struct card card;

    enum apm_err err = read_card(args, &card, &detail);
    if (err != APM_OK)
        return admin_refuse(ret_body, err, detail.text, nullptr);
    const struct span bytes = span_of(record, card_to_record(&card, record));
    enum outcome outcome = authority_judge_card(replica_authority(inviter->replica), bytes);
    return admin_body(json_pack("{s:i}", "outcome", (int)outcome), ret_body);
}

/* ---- the proposal ---- */

static json_t *proposal_json(const struct inviter *inviter, const struct invitation *invitation,
                             struct hash *ret_id)
{
    uint8_t record[CARD_BYTES_MAX];
    char card[2 * CARD_BYTES_MAX + 1];
    const union event_payload wish = wish_of(invitation, record);

    *ret_id = approval_content(&inviter->roster->genesis->chain, EVENT_ValidatorAdded, &wish);
    hex_encode(wish.ValidatorAdded.card.data, wish.ValidatorAdded.card.size, card);
    json_t *json = json_pack("{s:i, s:s, s:s, s:{s:s, s:{s:s, s:I}}, s:{s:[], s:i, s:[]}, s:[]}",
                             "version", PROPOSAL_VERSION, "id", hash_to_text(ret_id).text,
                             "chain_id", hash_to_text(&inviter->roster->genesis->chain).text,
                             "event", "type", event_info(EVENT_ValidatorAdded)->name, "payload",
                             "card", card, "expires_at_ms", (json_int_t)invitation->expires_at_ms,
                             "electors", "t0", "t0_threshold", 1, "validators", "approvals");
    MUST(json != nullptr);
    return json;
}

/* Repeated after each start: the other nodes know one proposal, however often they hear of it. */
static void post(struct inviter *inviter, const struct invitation *invitation)
{
    struct hash id;
    struct buf bytes;
    json_t *json = proposal_json(inviter, invitation, &id);

    buf_init(&bytes, OBSERVATION_BYTES_MAX);
    enum apm_err err = msgpack_of_json(json, &bytes);
    MUST(err == APM_OK);
    json_decref(json);
    const struct hash_text key = hash_to_text(&id);
    struct observation observation = {
        .space = log_text(NAMESPACE_KERNEL),
        .kind = log_text(NOTICE_PROPOSED),
        .key = log_text(key.text),
        .payload = buf_span(&bytes),
        .once = true,
    };
    (void)observation_client_put(inviter->board, &observation); /* the copy (notice.h) */
    observation.space = log_text(FEEDS_GOVERNANCE);
    inviter->putting = invitation->digest;
    inviter->put = observation_client_put(inviter->board, &observation);
    buf_release(&bytes);
}

static void on_put(void *context, uint64_t request, enum apm_err err, const struct hash *, uint64_t)
{
    struct inviter *inviter = context;
    struct invitations *invitations = &inviter->invitations;

    if (request != inviter->put)
        return;
    inviter->put = 0;
    for (uint32_t i = 0; i < invitations->n && err == APM_OK; i++)
        if (hash_eq(&invitations->list[i].digest, &inviter->putting))
            invitations->list[i].is_posted = true;
}

static const struct invitation *next_to_post(const struct inviter *inviter)
{
    const struct invitations *invitations = &inviter->invitations;

    for (uint32_t i = 0; i < invitations->n; i++)
        if (invitations->list[i].is_spent && !invitations->list[i].is_posted)
            return &invitations->list[i];
    return nullptr;
}

void inviting_turn(struct inviter *inviter, uint64_t now_ms)
{
    const struct invitation *next = next_to_post(inviter);

    if (next == nullptr || inviter->put != 0 || now_ms < inviter->put_ms)
        return;
    inviter->put_ms = now_ms + RETRY_MS;
    post(inviter, next);
}

uint64_t inviting_deadline(const struct inviter *inviter)
{
    return next_to_post(inviter) != nullptr && inviter->put == 0 ? inviter->put_ms : CLOCK_NEVER;
}

/* ---- life ---- */

enum apm_err inviting_start(struct inviter *inviter)
{
    const struct observation_client_events events = {.context = inviter, .put = on_put};
    struct error_detail detail = {""};

    if (invitations_open(&inviter->invitations, conf_str(inviter->env->conf, SETTING_data_dir),
                         &detail) != APM_OK)
        LOG_WARN("invitations_lost", F_STR("detail", detail.text));
    inviter->board = observation_client_new(inviter->env->zmq, inviter->env->loop,
                                            inviter->env->run_dir, &events);
    return inviter->board != nullptr ? APM_OK : APM_ERR_NO_DESCRIPTORS;
}

void inviting_stop(struct inviter *inviter)
{
    observation_client_destroy(&inviter->board);
}
