#include "services/cli/ops/governance/roll_call.h"

#include <stdlib.h>

#include "common/platform/governance/proposal.h"
#include "common/platform/keys/succession.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/standing.h"

constexpr unsigned ASK_MS = 3000;
constexpr unsigned PAUSE_MS = 200;
/* The line before may have started the node. */
constexpr unsigned STARTING_MS = 10000;

/* Config blocks that nobody here knows of may have opened the next one. */
constexpr unsigned EPOCHS_SKIPPED = 2;

/* ---- the validators so far ---- */

static enum apm_err read_rows(struct roll *roll, struct command_error *error)
{
    const struct survey *survey = roll->survey;
    json_t *args = json_pack("{s:b}", "cards", 1), *body = nullptr;
    const struct question question = {"validators", args, ASK_MS, nullptr, &survey->cluster};
    enum apm_err err = ask_one(&survey->cluster.nodes[survey->best], &question, &body, error);
    const json_t *rows = json_object_get(body, "validators");
    struct error_detail ignored;

    if (err == APM_OK && !proposal_read_t0(json_object_get(body, "t0"), &roll->t0))
        err = command_fail(error, APM_ERR_FAILED, "the node does not say who the T0 keys are");
    for (size_t i = 0; i < json_array_size(rows) && roll->n < VALIDATORS_MAX; i++) {
        const json_t *row = json_array_get(rows, i);
        roll->rows[roll->n].is_active = json_flag(row, "active");
        roll->n += card_from_json(json_object_get(row, "card"), &roll->rows[roll->n].card,
                                  &ignored) == APM_OK;
    }
    json_decref(body);
    json_decref(args);
    return err;
}

static enum apm_err await_survey(const struct target *target, struct survey **ret_survey,
                                 struct command_error *error)
{
    const uint64_t deadline_ms = clock_mono_ms() + STARTING_MS;
    enum apm_err err;

    while ((err = survey_begin(target, ret_survey, error)) == APM_ERR_UNREACHABLE &&
           clock_mono_ms() < deadline_ms)
        clock_sleep_ms(PAUSE_MS);
    return err;
}

enum apm_err roll_begin(const struct target *target, struct roll **ret_roll,
                        struct command_error *ret_error)
{
    struct roll *roll = mem_new(1, sizeof(*roll));
    enum apm_err err = await_survey(target, &roll->survey, ret_error);

    if (err == APM_OK)
        err = read_rows(roll, ret_error);
    if (err == APM_OK)
        *ret_roll = roll;
    else
        roll_end(&roll);
    return err;
}

void roll_end(struct roll **roll)
{
    if (*roll != nullptr && (*roll)->survey != nullptr)
        survey_end((*roll)->survey);
    free(*roll);
    *roll = nullptr;
}

/* ---- those who go on ---- */

struct call {
    const struct target *target;
    const struct roll *roll;
    struct recovery_plan *plan;
    uint64_t highest_epoch;
    struct command_error *error;
};

bool roll_is_named(const struct recovery_plan *plan, const struct key *key)
{
    for (uint32_t i = 0; i < plan->proof.next.n; i++)
        if (key_eq(&plan->proof.next.list[i].key, key))
            return true;
    return false;
}

/* nullptr: they can be validators together. */
static const char *shared_by(const struct card *a, const struct card *b)
{
    bool has_key = key_eq(&a->key, &b->key) || key_eq(&a->feed, &b->feed) ||
                   hash_eq(&a->instance, &b->instance);

    for (uint32_t i = 0; i < CARD_SERVICES_N; i++)
        has_key = has_key || memcmp(&a->services[i].curve, &b->services[i].curve,
                                    sizeof(struct curve_key)) == 0;
    if (strcmp(a->id, b->id) == 0)
        return "name";
    if (has_key)
        return "key";
    return card_address_eq(a->address, b->address) &&
                   a->services[CARD_CONSENSUS].port == b->services[CARD_CONSENSUS].port
               ? "address"
               : nullptr;
}

/* In the order of their ids. */
static enum apm_err add(struct call *call, const struct card *card)
{
    struct members *next = &call->plan->proof.next;
    struct card *cards = call->plan->cards;

    if (next->n == MEMBERS_MAX)
        return command_fail(call->error, APM_ERR_USAGE, "at most %u validators", MEMBERS_MAX);
    for (uint32_t i = 0; i < next->n; i++)
        if (shared_by(&cards[i], card) != nullptr)
            return command_fail(call->error, APM_ERR_BAD_INPUT,
                                "the cards of %s and %s have the same %s", cards[i].id, card->id,
                                shared_by(&cards[i], card));
    uint32_t at = next->n++;
    for (; at > 0 && strcmp(cards[at - 1].id, card->id) > 0; at--) {
        cards[at] = cards[at - 1];
        next->list[at] = next->list[at - 1];
    }
    cards[at] = *card;
    next->list[at] = member_of_card(card);
    return APM_OK;
}

static void note_epochs(struct call *call, const struct standing *standing)
{
    struct recovery_summary *summary = &call->plan->summary;

    if (standing->highest_epoch > call->highest_epoch)
        call->highest_epoch = standing->highest_epoch;
    if (standing->recovered_epoch > summary->after_epoch)
        summary->after_epoch = standing->recovered_epoch;
}

static enum apm_err add_given(struct call *call, const char *path)
{
    struct error_detail detail = {""};
    struct standing standing;
    struct card card;
    enum apm_err err = card_read(path, &card, &detail);

    if (err != APM_OK)
        return command_fail(call->error, err, "%s", detail.text);
    if (standing_of(&call->roll->survey->cluster, &card, &standing))
        note_epochs(call, &standing);
    else
        tell_warning("%s does not answer at %s yet", card.id, card.address);
    return add(call, &card);
}

/* One that has lost its safety record gets a new one, if it runs here. */
static enum apm_err add_running(struct call *call, const struct standing *standing)
{
    const char *id = standing->card.id;
    struct card card = standing->card;

    note_epochs(call, standing);
    if (standing->has_moved) {
        const struct card_ports ports = card_ports_of(&card);
        (void)command_fail(
            call->error, APM_ERR_REJECTED,
            "%s has moved, and its card still has the address %s with the ports %u, %u and %u", id,
            card.address, ports.consensus, ports.anti_entropy, ports.clients);
        command_hint(call->error, "on its host: apm2 consensus change-address");
        return APM_ERR_REJECTED;
    }
    if (!standing->can_sign && standing->node == nullptr) {
        tell_warning("%s cannot sign: it is left out, unless `apm2 node restore` gives it a new "
                     "safety record first",
                     id);
        return APM_OK;
    }
    enum apm_err err = standing->can_sign
                           ? APM_OK
                           : standing_next_card(call->target, standing, true, &card, call->error);
    return err == APM_OK ? add(call, &card) : err;
}

static enum apm_err add_row(struct call *call, const struct roll_row *row)
{
    const struct survey *survey = call->roll->survey;
    const struct cluster *cluster = &survey->cluster;
    uint32_t here = cluster_index_of(cluster, row->card.id);
    struct standing standing;

    if ((here < cluster->n && standing_here(&cluster->nodes[here], &standing)) ||
        standing_of(cluster, &row->card, &standing))
        return add_running(call, &standing);
    /* While a quorum works, an absent validator is no reason for more than a recovery's tokens. */
    if (row->is_active || json_flag(survey->status, "quorum_met"))
        return add(call, &row->card);
    tell_warning("%s does not work: it is left out", row->card.id);
    return APM_OK;
}

static bool keeps_a_key(const struct call *call)
{
    for (uint32_t i = 0; i < call->roll->n; i++)
        if (roll_is_named(call->plan, &call->roll->rows[i].card.key))
            return true;
    return false;
}

static enum apm_err add_all_running(struct call *call)
{
    const struct cluster *cluster = &call->roll->survey->cluster;
    const struct members *next = &call->plan->proof.next;
    struct standing standing;
    enum apm_err err = APM_OK;

    for (uint32_t i = 0; i < call->roll->n && err == APM_OK; i++)
        err = add_row(call, &call->roll->rows[i]);
    bool is_empty = next->n == 0;
    for (uint32_t i = 0; is_empty && i < cluster->n && err == APM_OK; i++)
        if (standing_here(&cluster->nodes[i], &standing))
            err = add_running(call, &standing);
    if (err != APM_OK || next->n > 1 || keeps_a_key(call))
        return err;
    /* The other new hosts cannot be found, and one validator alone is hardly what is meant. */
    (void)command_fail(call->error, APM_ERR_USAGE,
                       "no validator of the ledger is left: name those that take their place");
    command_hint(call->error, "give --card FILE for each new node, this one included");
    return APM_ERR_USAGE;
}

static void list_left_out(const struct roll *roll, struct recovery_plan *plan)
{
    char *text = plan->summary.left_out;
    size_t size = 0;

    for (uint32_t i = 0; i < roll->n && size < sizeof(plan->summary.left_out); i++) {
        const struct card *card = &roll->rows[i].card;
        char key[2 * sizeof(struct key) + 1];
        if (roll_is_named(plan, &card->key))
            continue;
        hex_encode(card->key.b, sizeof(struct key), key);
        int n = snprintf(text + size, sizeof(plan->summary.left_out) - size, "%s%s (key %.16s)",
                         size > 0 ? ", " : "", card->id, key);
        size += n > 0 ? (size_t)n : 0;
    }
}

enum apm_err roll_call(const struct target *target, const struct roll *roll, struct word_list cards,
                       struct recovery_plan *plan, struct command_error *ret_error)
{
    const struct survey *survey = roll->survey;
    struct call call = {target, roll, plan, survey->epoch, ret_error};
    struct standing best;
    enum apm_err err = cards.n > 0 ? APM_OK : add_all_running(&call);

    for (uint32_t i = 0; i < cards.n && err == APM_OK; i++)
        err = add_given(&call, cards.list[i]);
    if (standing_here(&survey->cluster.nodes[survey->best], &best))
        note_epochs(&call, &best);
    list_left_out(roll, plan);
    /* The history that is cut may hold epochs that nobody here knows of, even recoveries. The clock
     * is ahead of them all. */
    uint64_t next = call.highest_epoch + EPOCHS_SKIPPED, now_s = clock_wall_ms() / 1000;
    plan->proof.recovery.epoch = now_s > next ? now_s : next;
    return err;
}
