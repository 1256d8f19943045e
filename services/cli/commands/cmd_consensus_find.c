#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/succession.h"
#include "common/platform/net/greeting.h"
#include "common/platform/os/mem.h"
#include "services/cli/cluster/known_members.h"
#include "services/cli/cluster/peer_name.h"
#include "services/cli/governance/ask_inviter.h"
#include "services/cli/output/output_json.h"

#define GREETING_MS 3000

static enum apm_err meet(const char *text, const struct hash *chain, struct token *ret_host,
                         struct command_error *error)
{
    struct peer_address address;
    struct endpoint at;
    struct greeting greeting;

    if (!peer_address_parse(text, &address))
        return command_fail(error, APM_ERR_USAGE, "%s: HOST or HOST:PORT is expected", text);
    unsigned int port = address.port != 0 ? (unsigned int)address.port : GREETING_PORT;
    if (!endpoint_find(address.host, port, &at))
        return command_fail(error, APM_ERR_UNREACHABLE, "%s: this name has no address",
                            address.host);
    int why = greeting_fetch(&at, GREETING_MS, &greeting);
    if (why != 0) {
        (void)command_fail(error, APM_ERR_UNREACHABLE, "no greeting from %s port %u: %s",
                           address.host, port,
                           why == EPROTO ? "something else listens there" : strerror(why));
        command_hint(error, "name a validator that runs, and its greeting_port unless that is %u",
                     GREETING_PORT);
        return error->err;
    }
    if (!hash_eq(&greeting.chain, chain))
        return command_fail(error, APM_ERR_CONFIG, "%s belongs to a cluster with another genesis",
                            text);
    *ret_host = (struct token){.client_port = greeting.client_port, .curve = greeting.curve};
    memcpy(ret_host->address, address.host, sizeof(address.host));
    return APM_OK;
}

/* One page of proofs after the other, as long as they lead further. */
static enum apm_err learn(const struct token *host, struct succession *newest,
                          struct command_error *error)
{
    bool is_good = true;
    uint64_t theirs = 0;

    for (uint64_t before = 0; is_good && newest->members.set.epoch > before;) {
        before = newest->members.set.epoch;
        json_t *args = json_pack("{s:I}", "after", (json_int_t)before), *answer = NULL;
        struct error_detail local = {""};
        enum apm_err err = ask_host(host, "epochs", args, &answer, &local);
        is_good = json_field_u64(answer, "epoch", INT64_MAX, &theirs) &&
                  succession_read(newest, answer, NULL, NULL);
        json_decref(args);
        json_decref(answer);
        if (local.text[0] != 0)
            return command_fail(error, err, "%s", local.text);
        if (err != APM_OK)
            return command_fail(error, err, "%s port %u: %s", host->address, host->client_port,
                                apm_err_text(err));
    }
    if (is_good && theirs < newest->members.set.epoch)
        return command_fail(
            error, APM_ERR_REJECTED,
            "that node is in epoch %llu, and validators.json knows of epoch %llu: ask another one",
            (unsigned long long)theirs, (unsigned long long)newest->members.set.epoch);
    if (is_good && succession_is_complete(newest))
        return APM_OK;
    (void)command_fail(error, APM_ERR_REJECTED, "%s cannot prove who the validators are",
                       host->address);
    command_hint(error, "ask another validator");
    return error->err;
}

static enum apm_err keep(const struct known_members *known, const struct membership *found,
                         struct command_error *error)
{
    enum apm_err err = membership_write(known->dir, found);
    return err == APM_OK ? err
                         : command_fail(error, err, "%s: %s", known->view.path, apm_err_text(err));
}

static void report(const struct invocation *invocation, const struct membership *found,
                   const char *path)
{
    if (!say_is_json(invocation)) {
        (void)printf("the validators of epoch %llu, kept in %s:\n",
                     (unsigned long long)found->set.epoch, path);
        for (uint32_t i = 0; i < found->n; i++)
            (void)printf("  %s at %s\n", found->cards[i].id, found->cards[i].address);
        return;
    }
    json_t *rows = json_array();
    for (uint32_t i = 0; i < found->n; i++)
        json_array_append_new(rows, json_pack("{s:s, s:s}", "id", found->cards[i].id, "address",
                                              found->cards[i].address));
    json_t *json =
        json_pack("{s:I, s:o}", "epoch", (json_int_t)found->set.epoch, "validators", rows);
    output_json(json);
    json_decref(json);
}

static enum apm_err find(const struct invocation *invocation, const struct known_members *known,
                         struct command_error *error)
{
    struct succession *newest = mem_new(1, sizeof(*newest));
    struct token host = {.client_port = 0};

    /* Not from genesis: keys and addresses that were replaced must not come back. */
    succession_begin(&known->view.members, newest);
    enum apm_err err = meet(invocation->args[0], &known->genesis->chain, &host, error);
    if (err == APM_OK)
        err = learn(&host, newest, error);
    if (err == APM_OK)
        err = keep(known, &newest->members, error);
    if (err == APM_OK)
        report(invocation, &newest->members, known->view.path);
    free(newest);
    return err;
}

int cmd_consensus_find(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct known_members *known = NULL;
    struct cluster cluster;

    enum apm_err err = cluster_open(invocation, &cluster, &error);
    if (err == APM_OK && cluster.nodes[0].run_dir[0] != 0) {
        (void)command_fail(&error, APM_ERR_USAGE, "a node follows the validators by itself");
        command_hint(&error, "for a client: apm2 --cluster ./genesis.json consensus find %s",
                     invocation->args[0]);
        return say_error(invocation, &error);
    }
    if (err == APM_OK)
        err = known_members_read(&cluster, &known, &error);
    if (err == APM_OK)
        err = find(invocation, known, &error);
    known_members_destroy(&known);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
