#include <stdio.h>
#include <time.h>

#include "common/platform/os/clock.h"
#include "services/cli/cluster/ask.h"
#include "services/cli/cluster/ask_diff.h"
#include "services/cli/cluster/peer_name.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

/* A registry whose table was dropped ends, and comes back once the table is there again. */
#define RENEW_MS 25000u
#define PAUSE_MS 500u

#define EXIT_DAMAGED 1
#define EXIT_DIVERGENT 4
#define EXIT_INCOMPATIBLE 5
#define EXIT_UNCERTIFIED 6

static enum apm_err renew(const struct invocation *invocation, json_t **ret_body,
                          struct command_error *error)
{
    const struct request request = {"schema-registry", "renew", NULL};
    const struct timespec pause = {0, PAUSE_MS * 1000000};
    uint64_t deadline_ms = clock_mono_ms() + RENEW_MS;
    enum apm_err err;
    while ((err = ask_service(invocation, &request, ret_body, error)) != APM_OK) {
        bool may_pass =
            err == APM_ERR_BUSY || err == APM_ERR_UNREACHABLE || err == APM_ERR_TIMED_OUT;
        if (!may_pass || clock_mono_ms() > deadline_ms)
            return err;
        (void)nanosleep(&pause, NULL);
    }
    return APM_OK;
}

struct verdict {
    const char *word;
    int code;
};

/* Genesis and ledger say which schemas are in force, so nodes with one ledger have the same. */
static struct verdict judge(const json_t *diff)
{
    const char *result = json_text(diff, "result");
    const json_t *own = json_object_get(diff, "own"), *peer = json_object_get(diff, "peer");
    if (strcmp(result, "unreachable") == 0)
        return (struct verdict){"unreachable", apm_err_exit(APM_ERR_UNREACHABLE)};
    if (strcmp(result, "incompatible") == 0)
        return (struct verdict){result, EXIT_INCOMPATIBLE};
    if (strcmp(result, "damaged") == 0)
        return (struct verdict){result, EXIT_DAMAGED};
    if (strcmp(result, "different") != 0)
        return (struct verdict){strcmp(result, "equal") == 0 ? "identical" : result, 0};
    bool is_certified = json_flag(own, "is_proven") || json_flag(peer, "is_proven");
    return is_certified ? (struct verdict){"divergent", EXIT_DIVERGENT}
                        : (struct verdict){"uncertified", EXIT_UNCERTIFIED};
}

static void print_peer(const struct invocation *invocation, const char *peer, const json_t *diff,
                       const struct verdict *verdict)
{
    char command[192];
    if (strcmp(verdict->word, "unreachable") == 0) {
        (void)printf("%s is unreachable: %s\n", peer, json_text(diff, "why"));
        return;
    }
    if (verdict->code == 0) {
        (void)printf("%s: %s has the same genesis and ledger, and so the same schemas in force\n",
                     verdict->word, peer);
        return;
    }
    if (verdict->code == EXIT_INCOMPATIBLE) {
        (void)printf("%s: the genesis file of %s is that of another cluster, with other schemas\n",
                     verdict->word, peer);
        return;
    }
    if (verdict->code == EXIT_DAMAGED) {
        (void)printf("damaged: %s has the same schemas in force, but %s lacks blocks that say so\n"
                     "next: %s\n",
                     peer, invocation->option[OPTION_node],
                     say_next(invocation, "apm2 ledger verify-chain").text);
        return;
    }
    (void)snprintf(command, sizeof(command), "apm2 ledger diff --peer %s", peer);
    (void)printf("%s: the ledger of %s differs, and with it perhaps the schemas in force\n"
                 "next: %s\n",
                 verdict->word, peer, say_next(invocation, command).text);
}

static int report(const struct invocation *invocation, const char *peer, const json_t *diff,
                  const json_t *renewed)
{
    const struct verdict verdict = judge(diff);
    unsigned long long stored = json_u64(renewed, "stored"), added = json_u64(renewed, "new");
    if (say_is_json(invocation)) {
        (void)printf("{\"peer\": \"%s\", \"result\": \"%s\", \"stored\": %llu, \"new\": %llu}\n",
                     peer, verdict.word, stored, added);
        return verdict.code;
    }
    (void)printf("%s stores %llu schemas", invocation->option[OPTION_node], stored);
    if (added > 0)
        (void)printf("; %llu of them were missing, and are written again", added);
    (void)printf("\n");
    print_peer(invocation, peer, diff, &verdict);
    return verdict.code;
}

int cmd_schema_handshake(const struct invocation *invocation)
{
    struct invocation chosen = *invocation;
    struct cluster cluster;
    struct command_error error = {0};
    char peer[ID_BYTES_MAX + 1];
    json_t *renewed = NULL, *diff = NULL;

    if (peer_name_choose(&chosen, &cluster, peer, &error) != APM_OK)
        return say_error(invocation, &error);
    enum apm_err err = renew(&chosen, &renewed, &error);
    if (err == APM_OK)
        err = ask_diff(&chosen, peer, "kernel", &diff, &error);
    int code = err == APM_OK ? report(&chosen, peer, diff, renewed) : say_error(invocation, &error);
    json_decref(diff);
    json_decref(renewed);
    return code;
}
