#include "services/cli/submit/account.h"

#include <stdio.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/cert/cert.h"
#include "services/cli/cluster/ask.h"
#include "services/cli/submit/doubts.h"

#define ASK_TIMEOUT_MS 2000u
#define QUICK_MS 100u /* in the first round on this host */
#define POLL_MS 5     /* until it is connected, and then until the answer comes */
#define LOADING_PAUSE_MS 100u

struct asking {
    const struct submitter_plan *plan;
    json_t *args;
    uint64_t heights[VALIDATORS_MAX]; /* of the answers, the highest first */
    uint32_t n_answers;
    bool has_answered[VALIDATORS_MAX];
    bool is_known;
    bool is_one_loading; /* in this round */
};

static void take(struct asking *asking, uint32_t node, const json_t *account)
{
    uint64_t height = (uint64_t)json_integer_value(json_object_get(account, "height"));
    uint32_t at = asking->n_answers;

    for (; at > 0 && asking->heights[at - 1] < height; at--)
        asking->heights[at] = asking->heights[at - 1];
    asking->heights[at] = height;
    asking->is_known |= json_is_true(json_object_get(account, "known"));
    asking->has_answered[node] = true;
    asking->n_answers++;
}

/* In each quorum there is one that is not behind. */
static bool has_quorum(const struct asking *asking)
{
    const struct submitter_plan *plan = asking->plan;
    uint32_t n_members = 0, n_answers = 0;

    for (uint32_t i = 0; i < plan->cluster->n; i++) {
        n_members += doubts_is_member(plan, i);
        n_answers += doubts_is_member(plan, i) && asking->has_answered[i];
    }
    return n_members > 0 && n_answers >= quorum_size(n_members) &&
           (!plan->is_only_node || asking->has_answered[plan->first_node]);
}

/* The f highest may be made up, and a bundle that expires too far ahead is refused. With fewer than
 * a quorum, the others may all be behind. */
static uint64_t believed_height(const struct asking *asking)
{
    uint32_t n_members = 0;

    for (uint32_t i = 0; i < asking->plan->cluster->n; i++)
        n_members += doubts_is_member(asking->plan, i);
    return asking->heights[has_quorum(asking) ? faulty_max(n_members) : 0];
}

/* ---- one after the other ---- */

static enum apm_err ask_node(struct asking *asking, uint32_t node, uint64_t timeout_ms,
                             struct command_error *error)
{
    const struct cluster *cluster = asking->plan->cluster;
    const struct question question = {"account", asking->args, timeout_ms, NULL, cluster};
    json_t *account = NULL;

    enum apm_err err = ask_one(&cluster->nodes[node], &question, &account, error);
    if (err == APM_OK)
        take(asking, node, account);
    asking->is_one_loading |= err == APM_ERR_NOT_CURRENT;
    json_decref(account);
    return err;
}

static void ask_in_turn(struct asking *asking, uint64_t timeout_ms)
{
    struct command_error ignored = {0};

    for (uint32_t i = 0; i < asking->plan->cluster->n && !has_quorum(asking); i++)
        if (!asking->has_answered[i])
            (void)ask_node(asking, i, timeout_ms, &ignored);
}

/* Where they run on this host, it is known at once which of them are down. One that hangs is waited
 * for only if the others are too few. */
static void ask_here(struct asking *asking)
{
    ask_in_turn(asking, QUICK_MS);
    ask_in_turn(asking, ASK_TIMEOUT_MS);
}

/* ---- all at once ---- */

struct talks {
    struct apm2_client *clients[VALIDATORS_MAX];
    uint32_t nodes[VALIDATORS_MAX]; /* index in the cluster */
    bool is_sent[VALIDATORS_MAX], has_ended[VALIDATORS_MAX];
    uint32_t n, n_ended;
};

static void begin_talks(const struct asking *asking, struct talks *talks)
{
    const struct submitter_plan *plan = asking->plan;

    for (uint32_t i = 0; i < plan->cluster->n; i++)
        if (doubts_is_member(plan, i) && !asking->has_answered[i] &&
            apm2_client_new(plan->chain, doubts_place(plan, i), &talks->clients[talks->n], NULL))
            talks->nodes[talks->n++] = i;
}

static void talk(struct asking *asking, struct talks *talks, uint32_t i, const char *args)
{
    struct apm2_reply reply;

    if (!talks->is_sent[i])
        talks->is_sent[i] = apm2_client_query(talks->clients[i], 1, "account", args, NULL);
    if (!apm2_client_next(talks->clients[i], &reply) || talks->has_ended[i])
        return;
    talks->has_ended[i] = true;
    talks->n_ended++;
    json_t *account = admin_args(span_of(reply.detail, strlen(reply.detail)));
    if (account != NULL && strcmp(reply.error, "OK") == 0)
        take(asking, talks->nodes[i], account);
    asking->is_one_loading |= strcmp(reply.error, apm_err_name(APM_ERR_NOT_CURRENT)) == 0;
    json_decref(account);
}

/* On other hosts, one that is down says nothing: nobody waits for it while the others answer. */
static void ask_elsewhere_at_once(struct asking *asking)
{
    struct talks talks = {.n = 0};
    char *args = json_dumps(asking->args, JSON_COMPACT);
    uint64_t end_ms = clock_mono_ms() + ASK_TIMEOUT_MS;

    begin_talks(asking, &talks);
    while (talks.n_ended < talks.n && !has_quorum(asking) && clock_mono_ms() < end_ms) {
        for (uint32_t i = 0; i < talks.n; i++)
            talk(asking, &talks, i, args);
        apm2_client_wait(talks.clients, talks.n, POLL_MS);
    }
    for (uint32_t i = 0; i < talks.n; i++)
        apm2_client_close(&talks.clients[i]);
    free(args);
}

/* ---- all of it ---- */

static uint32_t first_that_answered(const struct asking *asking)
{
    uint32_t n = asking->plan->cluster->n, node = asking->plan->first_node;

    for (uint32_t i = 0; i < n && !asking->has_answered[node]; i++)
        node = (node + 1) % n;
    return node;
}

/* Returns whether the answers so far will do. */
static bool ask_round(struct asking *asking)
{
    const struct submitter_plan *plan = asking->plan;

    asking->is_one_loading = false;
    if (plan->cluster->nodes[plan->first_node].run_dir[0] != 0)
        ask_here(asking);
    else
        ask_elsewhere_at_once(asking);
    return asking->n_answers > 0 && (!plan->is_only_node || asking->has_answered[plan->first_node]);
}

static enum apm_err ask_all(struct asking *asking, struct command_error *error)
{
    uint64_t end_ms = clock_mono_ms() + asking->plan->timeout_ms;

    while (!ask_round(asking)) {
        /* Once more, to say why. A node that was down a moment ago may be loading now. */
        struct command_error why = {0};
        enum apm_err err = ask_node(asking, asking->plan->first_node, ASK_TIMEOUT_MS, &why);
        if (err == APM_OK)
            break;
        if (!asking->is_one_loading || clock_mono_ms() >= end_ms) {
            *error = why;
            return err;
        }
        (void)usleep(LOADING_PAUSE_MS * 1000u);
    }
    return APM_OK;
}

enum apm_err account_ask(const struct submitter_plan *plan, struct account *ret_account,
                         struct command_error *ret_error)
{
    char key[2 * sizeof(struct hash) + 1];
    hex_encode(apm2_key_public(plan->key), sizeof(struct hash), key);
    struct asking asking = {.plan = plan, .args = json_pack("{s:s}", "actor", key)};

    enum apm_err err = ask_all(&asking, ret_error);
    if (err == APM_OK && !asking.is_known) {
        err = command_fail(ret_error, APM_ERR_DENIED,
                           "the key %.16s... belongs to no actor of this cluster: it holds no "
                           "capability, or no more",
                           key);
        command_hint(ret_error,
                     "name another key with --key, or ask an operator for `apm2 capability grant`");
    }
    if (err == APM_OK)
        *ret_account =
            (struct account){true, believed_height(&asking), first_that_answered(&asking)};
    json_decref(asking.args);
    return err;
}
