/*
 * A user's program that calls every function of apm2.h and checks the results.
 *
 *   client GENESIS KEY RUN_DIR RESOURCE
 *
 * KEY may do everything, RUN_DIR is that of n1, and RESOURCE has never been leased. Each fixture
 * has its own copy of this file: an edit here reaches only the next release.
 */
#include <apm2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 30000
#define TURN_MS 20
#define TURNS (TIMEOUT_MS / TURN_MS)

#define EXPECT(condition) expect(condition, #condition, __LINE__, NULL)
#define CALL(call) expect(call, #call, __LINE__, &self->detail)

struct program {
    const char *resource;
    struct apm2_error_detail detail;
    struct apm2_cluster *cluster;
    struct apm2_key *key;
};

static void expect(bool is_true, const char *text, int line, const struct apm2_error_detail *detail)
{
    if (is_true)
        return;
    (void)fprintf(stderr, "line %d: %s\n", line, text);
    if (detail != NULL)
        (void)fprintf(stderr, "%s: %s\n", detail->error, detail->text);
    exit(1);
}

static void read_lease(struct program *self, struct apm2_session *session, uint64_t token)
{
    char args[300];
    char *json = NULL;
    (void)snprintf(args, sizeof(args), "{\"resource\":\"%s\"}", self->resource);
    const struct apm2_question question = {"leases", args, TIMEOUT_MS};
    CALL(apm2_session_ask(session, &question, &json, &self->detail));
    EXPECT(strstr(json, "\"c-holder\"") != NULL);
    free(json);

    const struct apm2_place place = {.space = NULL, .seq = token, .wait_ms = TIMEOUT_MS};
    CALL(apm2_session_record(session, &place, &json, &self->detail));
    EXPECT(strstr(json, "\"LeaseIssued\"") != NULL && strstr(json, self->resource) != NULL);
    free(json);
}

static void write_event(const struct program *self, const char *holder, char ret_json[512])
{
    (void)snprintf(ret_json, 512,
                   "{\"type\":\"LeaseIssued\",\"payload\":"
                   "{\"resource\":\"%s\",\"holder\":\"%s\",\"ttl_ms\":600000}}",
                   self->resource, holder);
}

/* Returns the token of a lease that it has released. */
static uint64_t use_sessions(struct program *self, const char *genesis, const char *key)
{
    struct apm2_session *session = NULL, *rival = NULL;
    struct apm2_held *held = NULL, *refused = NULL;
    const struct apm2_wish wish = {.resource = self->resource, .holder = "c-holder", .wait_ms = 0};
    const struct apm2_wish other = {.resource = self->resource, .holder = "c-rival", .wait_ms = 0};
    char json[512];

    CALL(apm2_session_open(genesis, key, &session, &self->detail));
    CALL(apm2_session_open(genesis, key, &rival, &self->detail));
    apm2_session_prefer(session, 0);
    apm2_session_set_ttl(session, 60000);
    CALL(apm2_lease_take(session, &wish, &held, &self->detail));
    CALL(apm2_lease_check(held, &self->detail));
    EXPECT(apm2_held_left_ms(held) > 10000 && apm2_held_left_ms(held) <= 60000);
    uint64_t token = apm2_held_token(held);
    read_lease(self, session, token);

    EXPECT(!apm2_lease_take(rival, &other, &refused, &self->detail));
    CALL(strcmp(self->detail.error, "LEASE_CONFLICT") == 0);
    write_event(self, "c-rival", json);
    EXPECT(!apm2_session_apply(rival, json, TIMEOUT_MS, &self->detail));
    CALL(strcmp(self->detail.error, "LEASE_CONFLICT") == 0);

    CALL(apm2_lease_release(&held, &self->detail));
    EXPECT(held == NULL);
    EXPECT(apm2_lease_await(rival, self->resource, TIMEOUT_MS));
    apm2_session_close(&rival);
    apm2_session_close(&session);
    return token;
}

static struct apm2_reply next_of_client(struct apm2_client *client)
{
    struct apm2_reply reply = {0};
    int turn = 0;
    while (!apm2_client_next(client, &reply)) {
        EXPECT(++turn < TURNS);
        apm2_client_wait(&client, 1, TURN_MS);
    }
    return reply;
}

static uint64_t ask_height(struct program *self, struct apm2_client *client)
{
    char args[16 + 2 * APM2_HASH_BYTES] = "{\"actor\":\"";
    for (int i = 0; i < APM2_HASH_BYTES; i++)
        (void)snprintf(args + strlen(args), 5, "%02x%s", apm2_key_public(self->key)[i],
                       i == APM2_HASH_BYTES - 1 ? "\"}" : "");
    for (int turn = 0; !apm2_client_query(client, 7, "account", args, &self->detail); turn++) {
        CALL(strcmp(self->detail.error, "BUSY") == 0 && turn < TURNS);
        apm2_client_wait(&client, 1, TURN_MS);
    }
    struct apm2_reply reply = next_of_client(client);
    EXPECT(reply.kind == APM2_ANSWER && reply.request == 7 && strcmp(reply.error, "OK") == 0);
    const char *height = strstr(reply.detail, "\"height\":");
    EXPECT(height != NULL);
    return strtoull(height + strlen("\"height\":"), NULL, 10);
}

static struct apm2_bundle *sign(struct program *self, const char *holder, uint64_t nonce,
                                uint64_t height)
{
    char json[512];
    struct apm2_event *event = NULL;
    struct apm2_bundle *bundle = NULL;
    write_event(self, holder, json);
    CALL(apm2_event_new(self->cluster, json, strlen(json), &event, &self->detail));
    EXPECT(strcmp(apm2_event_namespace(event), "kernel") == 0);
    const struct apm2_event *events[] = {event};
    const struct apm2_draft draft = {nonce, height + 1000, events, 1};
    CALL(apm2_bundle_new(self->cluster, self->key, &draft, &bundle, &self->detail));
    EXPECT(bundle->size > apm2_event_size(event));
    apm2_event_free(&event);
    return bundle;
}

/* Takes the lease through one node. Returns the height of the grant. */
static uint64_t use_client(struct program *self, uint64_t earlier_token)
{
    struct apm2_client *client = NULL;
    struct apm2_lease lease;
    uint8_t id[APM2_HASH_BYTES];

    CALL(apm2_client_new(self->cluster, 0, &client, &self->detail));
    EXPECT(apm2_client_fd(client) >= 0);
    uint64_t height = ask_height(self, client);
    apm2_client_sign_in(client, self->key);
    struct apm2_bundle *bundle = sign(self, "c-client", apm2_nonce(), height);
    CALL(apm2_client_submit(client, 8, bundle, &self->detail));
    struct apm2_reply reply = next_of_client(client);
    EXPECT(reply.kind == APM2_ACCEPTED && reply.request == 8);
    reply = next_of_client(client);
    EXPECT(reply.kind == APM2_OUTCOME && reply.height > height);
    EXPECT(memcmp(reply.bundle, bundle->id, APM2_HASH_BYTES) == 0);
    EXPECT(reply.n_codes == 1 && reply.codes[0] == 0);

    apm2_lease_id(bundle, 0, id);
    EXPECT(apm2_reply_lease(&reply, 0, &lease));
    EXPECT(memcmp(lease.id, id, APM2_HASH_BYTES) == 0 && lease.token > earlier_token);
    EXPECT(memcmp(lease.issuer, apm2_key_public(self->key), APM2_HASH_BYTES) == 0);
    EXPECT(strcmp(lease.holder, "c-client") == 0 && lease.expires_ms > 0);
    free(bundle);
    apm2_client_close(&client);
    return reply.height;
}

/* Asks several nodes for the lease that use_client holds. */
static void use_panel(struct program *self, uint64_t height)
{
    struct apm2_panel *panel = NULL;
    struct apm2_reply reply = {.kind = APM2_ACCEPTED};
    struct apm2_lease lease;
    struct apm2_bundle *bundle =
        sign(self, "c-panel", apm2_request_nonce(self->resource, 0), height);

    CALL(apm2_panel_new(self->cluster, 0, false, &panel, &self->detail));
    for (int turn = 0; !apm2_panel_submit(panel, 9, bundle, &self->detail); turn++) {
        CALL(strcmp(self->detail.error, "BUSY") == 0 && turn < TURNS);
        apm2_panel_wait(panel, TURN_MS);
    }
    EXPECT(apm2_panel_told(panel, 9) == 0);
    for (int turn = 0; !apm2_panel_next(panel, &reply) || reply.kind == APM2_ACCEPTED; turn++) {
        EXPECT(turn < TURNS);
        apm2_panel_wait(panel, TURN_MS);
    }
    EXPECT(reply.kind == APM2_OUTCOME && reply.request == 9 && reply.n_codes == 1);
    EXPECT(strcmp(apm2_outcome_name(reply.codes[0]), "LEASE_CONFLICT") == 0);
    EXPECT(strlen(apm2_outcome_text(reply.codes[0])) > 0);
    EXPECT(apm2_reply_lease(&reply, 0, &lease) && strcmp(lease.holder, "c-client") == 0);
    apm2_panel_forget(panel, 9);
    apm2_panel_close(&panel);
    free(bundle);
}

static void open_files(struct program *self, const char *genesis, const char *key)
{
    static const uint8_t zeros[APM2_HASH_BYTES] = {0};
    struct apm2_key *same = NULL;

    EXPECT(!apm2_key_read(genesis, &self->key, &self->detail));
    CALL(strcmp(self->detail.error, "KEY_FILE") == 0 && strlen(self->detail.text) > 0);
    CALL(apm2_key_read(key, &self->key, &self->detail));
    CALL(apm2_key_open(key, NULL, &same, &self->detail));
    EXPECT(memcmp(apm2_key_public(same), apm2_key_public(self->key), APM2_HASH_BYTES) == 0);
    apm2_key_close(&same);

    CALL(apm2_cluster_open(genesis, &self->cluster, &self->detail));
    EXPECT(memcmp(apm2_cluster_chain(self->cluster), zeros, APM2_HASH_BYTES) != 0);
    EXPECT(apm2_cluster_n_nodes(self->cluster) >= 4);
    EXPECT(strcmp(apm2_cluster_node(self->cluster, 0), "n1") == 0);
}

int main(int argc, char **argv)
{
    if (argc != 5)
        return 64;
    struct program program = {.resource = argv[4]};
    uint64_t token = use_sessions(&program, argv[1], argv[2]);
    open_files(&program, argv[1], argv[2]);
    apm2_cluster_follow(program.cluster, argv[3]);
    use_panel(&program, use_client(&program, token));
    EXPECT(apm2_cluster_epoch(program.cluster) >= 1);
    EXPECT(apm2_cluster_recovered_at(program.cluster) == 0);
    EXPECT(!apm2_cluster_doubts(program.cluster, 0));
    apm2_key_close(&program.key);
    apm2_cluster_close(&program.cluster);
    return 0;
}
