/*
 * ask_often - asks the first node one question over many connections, as many processes would.
 *
 *   ask_often GENESIS KEY N VERB ARGS
 *
 * Prints "asked" once the node has all N questions, and each answer as a line "ERROR JSON".
 */
#include <stdio.h>
#include <stdlib.h>

#include "services/libapm2/apm2.h"

constexpr unsigned CLIENTS_MAX = 256;
constexpr int WAIT_MS = 20;
constexpr int WAITS_MAX = 3000;

/* The node takes a connection's questions in order, so the echo proves that it has the first. */
enum request { QUESTION, ECHO, REQUESTS };

struct asker {
    struct apm2_client *client;
    enum request next;
};

struct tally {
    unsigned long n_askers, n_answers[REQUESTS];
};

static void serve(struct asker *asker, const char *verb, const char *args, struct tally *tally)
{
    struct apm2_reply reply;

    if (asker->next == QUESTION && apm2_client_query(asker->client, QUESTION, verb, args, nullptr))
        asker->next = ECHO;
    if (asker->next == ECHO && apm2_client_query(asker->client, ECHO, "account", "{}", nullptr))
        asker->next = REQUESTS;
    while (apm2_client_next(asker->client, &reply)) {
        if (reply.kind != APM2_ANSWER || reply.request >= REQUESTS)
            continue;
        tally->n_answers[reply.request]++;
        if (reply.request == QUESTION)
            (void)printf("%s %s\n", reply.error, reply.detail);
        else if (tally->n_answers[ECHO] == tally->n_askers)
            (void)puts("asked");
    }
}

int main(int argc, char **argv)
{
    struct asker askers[CLIENTS_MAX] = {{nullptr, QUESTION}};
    struct tally tally = {.n_askers = argc == 6 ? strtoul(argv[3], nullptr, 10) : 0};
    struct apm2_cluster *cluster = nullptr;
    struct apm2_key *key = nullptr;
    bool is_good = tally.n_askers > 0 && tally.n_askers <= CLIENTS_MAX &&
                   apm2_cluster_open(argv[1], &cluster, nullptr) &&
                   apm2_key_read(argv[2], &key, nullptr);

    (void)setvbuf(stdout, nullptr, _IOLBF, 0);
    for (unsigned long i = 0; is_good && i < tally.n_askers; i++) {
        is_good = apm2_client_new(cluster, 0, &askers[i].client, nullptr);
        if (is_good)
            apm2_client_sign_in(askers[i].client, key);
    }
    for (int n = 0; is_good && n < WAITS_MAX && tally.n_answers[QUESTION] < tally.n_askers; n++) {
        apm2_client_wait(&askers[0].client, 1, WAIT_MS);
        for (unsigned long i = 0; i < tally.n_askers; i++)
            serve(&askers[i], argv[4], argv[5], &tally);
    }
    for (unsigned long i = 0; i < CLIENTS_MAX; i++)
        apm2_client_close(&askers[i].client);
    apm2_key_close(&key);
    apm2_cluster_close(&cluster);
    return is_good && tally.n_answers[QUESTION] == tally.n_askers ? 0 : 1;
}
