/*
 * Sends one request to one node, and prints the node's last word exactly as a client receives it.
 *
 *   refusal GENESIS NODE KEY VERB                           a query
 *   refusal GENESIS NODE KEY NONCE EXPIRY_HEIGHT EVENT...   a bundle
 */
#include <apm2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TURN_MS 20
#define TURNS 3000
#define EVENTS_MAX 4

static void require(bool is_true, const struct apm2_error_detail *detail)
{
    if (is_true)
        return;
    (void)fprintf(stderr, "%s: %s\n", detail->error, detail->text);
    exit(1);
}

static struct apm2_bundle *sign(struct apm2_cluster *cluster, struct apm2_key *key, char **words)
{
    const struct apm2_event *events[EVENTS_MAX];
    struct apm2_error_detail detail;
    struct apm2_bundle *bundle = NULL;
    uint32_t n = 0;

    for (; n < EVENTS_MAX && words[2 + n] != NULL; n++) {
        struct apm2_event *event = NULL;
        const char *json = words[2 + n];
        require(apm2_event_new(cluster, json, strlen(json), &event, &detail), &detail);
        events[n] = event;
    }
    const struct apm2_draft draft = {strtoull(words[0], NULL, 10), strtoull(words[1], NULL, 10),
                                     events, n};
    require(apm2_bundle_new(cluster, key, &draft, &bundle, &detail), &detail);
    return bundle;
}

static bool print_last_word(struct apm2_client *client)
{
    struct apm2_reply reply;

    while (apm2_client_next(client, &reply)) {
        if (reply.kind == APM2_OUTCOME)
            return puts("ordered") >= 0;
        if (reply.kind != APM2_ACCEPTED)
            return printf("%s %s\n", reply.error, reply.detail) >= 0;
    }
    return false;
}

int main(int argc, char **argv)
{
    struct apm2_error_detail detail;
    struct apm2_cluster *cluster = NULL;
    struct apm2_client *client = NULL;
    struct apm2_key *key = NULL;
    uint32_t node = 0;
    bool is_sent = false;

    if (argc < 5)
        return 64;
    require(apm2_cluster_open(argv[1], &cluster, &detail), &detail);
    require(apm2_key_read(argv[3], &key, &detail), &detail);
    while (node < apm2_cluster_n_nodes(cluster) &&
           strcmp(apm2_cluster_node(cluster, node), argv[2]) != 0)
        node++;
    require(apm2_client_new(cluster, node, &client, &detail), &detail);
    apm2_client_sign_in(client, key);
    const struct apm2_bundle *bundle = argc > 5 ? sign(cluster, key, argv + 4) : NULL;
    for (int turn = 0; turn < TURNS; turn++) {
        if (!is_sent)
            is_sent = bundle != NULL ? apm2_client_submit(client, 1, bundle, NULL)
                                     : apm2_client_query(client, 1, argv[4], "{}", NULL);
        apm2_client_wait(&client, 1, TURN_MS);
        if (print_last_word(client))
            return 0;
    }
    return 1;
}
