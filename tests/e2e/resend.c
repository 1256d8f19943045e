/*
 * resend - a client that has missed an outcome, and sends the same bytes again.
 *
 *   resend GENESIS <BUNDLE
 *
 * Prints the height of the outcome, or why the first node refuses the bundle.
 */
#include <stdio.h>
#include <stdlib.h>

#include "services/libapm2/apm2.h"

constexpr unsigned BYTES_MAX = 65536;
constexpr int WAIT_MS = 100;
constexpr int WAITS_MAX = 300;

/* True: the node has said its last word. */
static bool print(const struct apm2_reply *reply)
{
    if (reply->kind == APM2_OUTCOME)
        (void)printf("%llu\n", (unsigned long long)reply->height);
    else if (reply->kind == APM2_REFUSED)
        (void)printf("%s: %s\n", reply->error, reply->detail);
    return reply->kind == APM2_OUTCOME || reply->kind == APM2_REFUSED;
}

static bool ask(struct apm2_client *client, const struct apm2_bundle *bundle)
{
    struct apm2_reply reply;
    bool is_sent = false;

    for (int i = 0; i < WAITS_MAX; i++) {
        is_sent = is_sent || apm2_client_submit(client, 1, bundle, nullptr);
        apm2_client_wait(&client, 1, WAIT_MS);
        while (apm2_client_next(client, &reply))
            if (print(&reply))
                return true;
    }
    return false;
}

int main(int argc, char **argv)
{
    struct apm2_bundle *bundle = calloc(1, sizeof(*bundle) + BYTES_MAX);
    struct apm2_cluster *cluster = nullptr;
    struct apm2_client *client = nullptr;
    bool is_told = false;

    if (argc == 2 && bundle != nullptr && apm2_cluster_open(argv[1], &cluster, nullptr) &&
        apm2_client_new(cluster, 0, &client, nullptr)) {
        bundle->size = fread(bundle->bytes, 1, BYTES_MAX, stdin);
        is_told = ask(client, bundle);
    }
    apm2_client_close(&client);
    apm2_cluster_close(&cluster);
    free(bundle);
    return is_told ? 0 : 1;
}
