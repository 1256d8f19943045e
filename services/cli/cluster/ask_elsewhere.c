#include "services/cli/cluster/ask_elsewhere.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin.h"
#include "common/pure/base/must.h"
#include "common/platform/net/endpoint.h"
#include "services/cli/cluster/session_key.h"

#define POLL_MS 5 /* until it is connected, and then until the answer comes */
#define LISTENS_MS 500
#define LEARN_MS 1000 /* for each of the others */

struct line {
    struct apm2_cluster *chain;
    struct apm2_key *key;
    struct apm2_client *client;
};

static void close_line(struct line *line)
{
    apm2_client_close(&line->client);
    apm2_key_close(&line->key);
    apm2_cluster_close(&line->chain);
}

/* In genesis, which orders the nodes by their cards. */
static uint32_t place_of(const struct apm2_cluster *chain, const char *name)
{
    uint32_t i = 0;

    while (i < apm2_cluster_n_nodes(chain) && strcmp(apm2_cluster_node(chain, i), name) != 0)
        i++;
    return i;
}

static bool turn_to(struct line *line, uint32_t place, struct apm2_error_detail *why)
{
    apm2_client_close(&line->client);
    if (!apm2_client_new(line->chain, place, &line->client, why))
        return false;
    if (line->key != NULL)
        apm2_client_sign_in(line->client, line->key);
    return true;
}

static bool open_line(const struct cluster *cluster, const char *node, struct line *line,
                      struct apm2_error_detail *why)
{
    if (!apm2_cluster_open(cluster->genesis, &line->chain, why))
        return false;
    if (cluster->members_dir[0] != 0)
        apm2_cluster_follow(line->chain, cluster->members_dir);
    return (cluster->actor_key[0] == 0 || session_key_read(cluster->actor_key, &line->key, why)) &&
           turn_to(line, place_of(line->chain, node), why);
}

enum exchange { ANSWERED, NOT_SENT, NOT_ANSWERED };

static enum exchange exchange(struct line *line, const struct question *question, const char *args,
                              struct apm2_reply *ret_reply)
{
    uint64_t end_ms = clock_mono_ms() + question->timeout_ms;
    bool is_sent = false;

    while (clock_mono_ms() < end_ms) {
        is_sent = is_sent || apm2_client_query(line->client, 1, question->verb, args, NULL);
        if (apm2_client_next(line->client, ret_reply))
            return ANSWERED;
        apm2_client_wait(&line->client, 1, POLL_MS);
    }
    return is_sent ? NOT_ANSWERED : NOT_SENT;
}

/* With the first answer of any other node the library learns which keys are new. */
static bool learn(struct line *line, const char *node)
{
    const struct question question = {.verb = "epochs", .timeout_ms = LEARN_MS};
    struct apm2_reply reply;

    for (uint32_t i = 0; i < apm2_cluster_n_nodes(line->chain); i++)
        if (i != place_of(line->chain, node) && turn_to(line, i, NULL) &&
            exchange(line, &question, NULL, &reply) == ANSWERED)
            return turn_to(line, place_of(line->chain, node), NULL);
    return false;
}

/* Whoever listens, and ends every handshake, has another key. */
static bool has_other_key(const struct cluster_node *node, enum exchange end)
{
    struct endpoint door;

    return end == NOT_SENT && endpoint_find(node->address, node->client_port, &door) &&
           endpoint_connect(&door, LISTENS_MS) == 0;
}

static enum apm_err explain_silence(const struct cluster_node *node, const char *genesis,
                                    enum exchange end, struct command_error *error)
{
    if (has_other_key(node, end)) {
        (void)command_fail(error, APM_ERR_UNREACHABLE,
                           "%s has another key than the one that is known here", node->name);
        command_hint(error, "apm2 --cluster %s consensus find %s", genesis, node->address);
    } else {
        (void)command_fail(error, APM_ERR_UNREACHABLE, "%s does not answer at %s", node->name,
                           node->address);
        command_hint(error,
                     "if others are the validators now: apm2 --cluster %s consensus find HOST",
                     genesis);
    }
    return error->err;
}

static enum apm_err only_there(const struct cluster_node *node, struct command_error *error)
{
    (void)command_fail(error, APM_ERR_UNREACHABLE,
                       "%s runs on another host: this is answered only there", node->name);
    command_hint(error, "type it on the host of %s (%s)", node->name, node->address);
    return error->err;
}

enum apm_err ask_elsewhere(const struct cluster_node *node, const struct question *question,
                           json_t **ret_body, struct command_error *ret_error)
{
    struct line line = {.chain = NULL};
    struct apm2_error_detail why;
    struct apm2_reply reply;

    if (question->cluster == NULL || question->service != NULL)
        return only_there(node, ret_error);
    if (!open_line(question->cluster, node->name, &line, &why)) {
        close_line(&line);
        return command_fail(ret_error, admin_err_named(span_of(why.error, strlen(why.error))), "%s",
                            why.text);
    }
    char *args = question->args != NULL ? json_dumps(question->args, JSON_COMPACT) : NULL;
    enum exchange end = exchange(&line, question, args, &reply);
    if (has_other_key(node, end) && learn(&line, node->name))
        end = exchange(&line, question, args, &reply);
    enum apm_err err =
        end == ANSWERED ? ask_take(node->name, admin_err_named(log_text(reply.error)),
                                   json_loads(reply.detail, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL),
                                   ret_body, ret_error)
                        : explain_silence(node, question->cluster->genesis, end, ret_error);
    free(args);
    close_line(&line);
    return err;
}
