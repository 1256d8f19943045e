#include "services/metrics-exporter/snapshot.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "common/platform/service/verdict_json.h"

static void read_detail(struct service_view *view, const json_t *checks)
{
    view->detail[0] = 0;
    for (size_t i = 0; i < json_array_size(checks); i++) {
        const json_t *check = json_array_get(checks, i);
        if (json_flag(check, "ok"))
            continue;
        char name[32], detail[160];
        COPY_MEMBER(name, check, "name");
        COPY_MEMBER(detail, check, "detail");
        (void)snprintf(view->detail, sizeof(view->detail), "%s: %s", name, detail);
        return;
    }
}

void snapshot_read_service(struct service_view *view, const json_t *body)
{
    view->is_up = true;
    view->was_up = true;
    view->is_ready = json_flag(body, "ready");
    view->is_draining = json_flag(body, "draining");
    view->pid = json_u64(body, "pid");
    view->uptime_ms = json_u64(body, "uptime_ms");
    COPY_MEMBER(view->version, body, "version");
    read_detail(view, json_object_get(body, "checks"));
}

static struct validator_view *find(struct consensus_view *view, const char *id)
{
    for (uint32_t i = 0; id != nullptr && i < view->n_validators; i++)
        if (strcmp(view->validators[i].id, id) == 0)
            return &view->validators[i];
    return nullptr;
}

static void read_peer(struct validator_view *validator, const json_t *peer)
{
    const json_t *rtt = json_object_get(peer, "rtt_ms");

    validator->is_measured = json_is_integer(rtt);
    validator->rtt_ms = json_u64(peer, "rtt_ms");
    validator->is_clock_known = json_is_integer(json_object_get(peer, "clock_offset_ms"));
    validator->clock_offset_ms = json_integer_value(json_object_get(peer, "clock_offset_ms"));
}

void snapshot_read_status(struct consensus_view *view, const json_t *body)
{
    const json_t *peers = json_object_get(body, "peers");

    view->is_known = true;
    COPY_MEMBER(view->leader, body, "leader_id");
    COPY_MEMBER(view->last_hash, body, "last_committed_hash");
    view->epoch = json_u64(body, "epoch");
    view->term = json_u64(body, "term");
    view->height = json_u64(body, "height");
    view->executed_height = json_u64(body, "executed_height");
    view->pending = json_u64(body, "pending");
    view->n_active = (uint32_t)json_u64(body, "active_validators");
    view->quorum = (uint32_t)json_u64(body, "quorum_threshold");
    view->is_leader = json_flag(body, "is_leader");
    verdict_from_json(body, &view->verdict);
    for (size_t i = 0; i < json_array_size(peers); i++) {
        const json_t *peer = json_array_get(peers, i);
        struct validator_view *validator =
            find(view, json_string_value(json_object_get(peer, "id")));
        if (validator != nullptr)
            read_peer(validator, peer);
    }
}

static void read_validator(struct validator_view *validator, const json_t *body)
{
    struct validator_view fresh = {.is_measured = false};
    const char *role = json_string_value(json_object_get(body, "role"));

    COPY_MEMBER(fresh.id, body, "id");
    /* What the other answers said of it stays. */
    if (strcmp(fresh.id, validator->id) == 0)
        fresh = *validator;
    fresh.is_self = json_flag(body, "self");
    fresh.is_leader = role != nullptr && strcmp(role, "leader") == 0;
    fresh.is_active = json_flag(body, "active");
    fresh.last_seen_ms = json_u64(body, "last_seen_ms");
    fresh.height = json_u64(body, "height");
    fresh.n_missed = json_u64(body, "missed_votes");
    *validator = fresh;
}

void snapshot_read_validators(struct consensus_view *view, const json_t *body)
{
    const json_t *list = json_object_get(body, "validators");
    size_t n = json_array_size(list);

    view->n_validators = (uint32_t)(n < VALIDATORS_MAX ? n : VALIDATORS_MAX);
    for (uint32_t i = 0; i < view->n_validators; i++)
        read_validator(&view->validators[i], json_array_get(list, i));
}

/* Letters of the strip; anything else is as good as unknown. */
static void read_row(struct validator_view *validator, const char *votes, uint32_t n)
{
    size_t size = votes == nullptr ? 0 : strlen(votes);

    for (uint32_t i = 0; i < n; i++) {
        char cell = i < size ? votes[i] : ' ';
        validator->votes[i] = cell == 'x' || cell == '.' ? cell : ' ';
    }
    validator->votes[n] = 0;
}

void snapshot_read_votes(struct consensus_view *view, const json_t *body)
{
    const json_t *terms = json_object_get(body, "terms");
    const json_t *authors = json_object_get(body, "authors");
    const json_t *rows = json_object_get(body, "validators");
    size_t n = json_array_size(terms);

    view->n_heights = (uint32_t)(n < STRIP_HEIGHTS_MAX ? n : STRIP_HEIGHTS_MAX);
    view->first_height = json_u64(body, "first_height");
    for (uint32_t i = 0; i < view->n_heights; i++) {
        json_int_t author = json_integer_value(json_array_get(authors, i));
        json_int_t term = json_integer_value(json_array_get(terms, i));
        view->authors[i] = author >= 0 && author < VALIDATORS_MAX ? (uint8_t)author : 0;
        view->terms[i] = term > 0 ? (uint64_t)term : 0;
    }
    for (uint32_t i = 0; i < view->n_validators; i++)
        read_row(&view->validators[i], nullptr, view->n_heights);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        struct validator_view *validator =
            find(view, json_string_value(json_object_get(row, "id")));
        if (validator != nullptr)
            read_row(validator, json_string_value(json_object_get(row, "votes")), view->n_heights);
    }
}

void snapshot_read_why(struct consensus_view *view, const json_t *body)
{
    COPY_MEMBER(view->waiting_for, body, "waiting_for");
    COPY_MEMBER(view->why, body, "summary");
    view->waits_since_ms = json_u64(body, "since_ms");
}

void snapshot_read_evidence(struct evidence_view *view, const json_t *body)
{
    const json_t *list = json_object_get(body, "evidence");

    view->n_items = 0;
    for (size_t i = 0; i < json_array_size(list) && view->n_items < EVIDENCE_SHOWN_MAX; i++) {
        const json_t *entry = json_array_get(list, i);
        struct evidence_item *item = &view->items[view->n_items];
        if (json_flag(entry, "acknowledged"))
            continue;
        COPY_MEMBER(item->id, entry, "id");
        COPY_MEMBER(item->fault_type, entry, "fault_type");
        COPY_MEMBER(item->validator, entry, "validator_id");
        view->n_items += item->id[0] != 0;
    }
}

void snapshot_read_gateways(struct snapshot *snapshot, const char *urls)
{
    const char *first = urls + strspn(urls, ", ");
    bool is_http = strncmp(first, "http://", strlen("http://")) == 0 ||
                   strncmp(first, "https://", strlen("https://")) == 0;

    if (!is_http || !span_to_text(span_of(first, strcspn(first, ", ")), snapshot->console_url,
                                  sizeof(snapshot->console_url)))
        snapshot->console_url[0] = 0;
}

void snapshot_judge(const struct snapshot *snapshot, struct verdict *ret_verdict)
{
    struct facts facts = {.host = snapshot->host,
                          .validators = {{.id = snapshot->node}},
                          .reports = &snapshot->reports};

    if (snapshot->services[SIBLING_CONSENSUS].is_up && snapshot->consensus.is_known) {
        *ret_verdict = snapshot->consensus.verdict;
        return;
    }
    for (enum sibling i = 0; i < SIBLINGS_N; i++)
        if (i != SIBLING_CONSENSUS)
            facts.services[facts.n_services++] =
                (struct service_facts){.name = sibling_table[i].name,
                                       .is_up = snapshot->services[i].is_up,
                                       .is_ready = snapshot->services[i].is_ready,
                                       .detail = snapshot->services[i].detail};
    memcpy(facts.crashes, snapshot->crashes, sizeof(facts.crashes));
    verdict_reach(&facts, ret_verdict);
}
