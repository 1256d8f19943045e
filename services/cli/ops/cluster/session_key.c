#include "services/cli/ops/cluster/session_key.h"

#include <stdlib.h>

#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/descriptors.h"
#include "services/cli/ops/keys/key_file.h"
#include "services/libapm2/apm2_command.h"

/* Each look-up reads the key to find its session. The command keeps a key for which a person may
 * have to type a passphrase or to answer an agent, so that it asks only once. */
struct kept_key {
    char name[CLUSTER_PATH_MAX], genesis[CLUSTER_PATH_MAX];
    struct apm2_key *key;
};

static struct kept_key kept;

static void forget(void)
{
    apm2_key_close(&kept.key);
}

static void keep(const struct cluster *cluster, const struct apm2_key *key)
{
    if (kept.key == nullptr)
        (void)atexit(forget);
    forget();
    kept.key = apm2_key_copy(key);
    memcpy(kept.name, cluster->actor_key, sizeof(kept.name));
    memcpy(kept.genesis, cluster->genesis, sizeof(kept.genesis));
}

static bool fail(struct apm2_error_detail *ret_detail, enum apm_err err, const char *text)
{
    if (ret_detail == nullptr)
        return false;
    (void)snprintf(ret_detail->error, sizeof(ret_detail->error), "%s",
                   apm_err_name(descriptors_are_free(1) ? err : APM_ERR_NO_DESCRIPTORS));
    (void)snprintf(ret_detail->text, sizeof(ret_detail->text), "%s", text);
    return false;
}

static bool sign_by_agent(const uint8_t *public_key, const uint8_t *statement, size_t size,
                          uint8_t *ret_signature, struct apm2_error_detail *ret_detail)
{
    struct error_detail detail = {""};
    struct key key;
    struct sig sig;

    memcpy(key.b, public_key, sizeof(key.b));
    const enum apm_err err = ssh_agent_sign(&key, span_of(statement, size), &sig, &detail);
    if (err != APM_OK)
        return fail(ret_detail, err, detail.text);
    memcpy(ret_signature, sig.b, sizeof(sig.b));
    return true;
}

static bool open_agent_key(const char *genesis, const struct key *key, struct apm2_key **ret_key,
                           struct apm2_error_detail *ret_detail)
{
    struct apm2_cluster *chain = nullptr;
    const bool is_open = apm2_cluster_open(genesis, &chain, ret_detail) &&
                         apm2_key_of_signer(chain, key->b, sign_by_agent, ret_key, ret_detail);

    apm2_cluster_close(&chain);
    return is_open;
}

bool session_key_is_kept(const struct cluster *cluster)
{
    return kept.key != nullptr && strcmp(kept.name, cluster->actor_key) == 0 &&
           strcmp(kept.genesis, cluster->genesis) == 0;
}

bool session_key_read(const struct cluster *cluster, struct apm2_key **ret_key,
                      struct apm2_error_detail *ret_detail)
{
    struct error_detail detail = {""};
    struct sign_pair pair;

    if (session_key_is_kept(cluster)) {
        *ret_key = apm2_key_copy(kept.key);
        return true;
    }
    const enum apm_err err = key_file_read_actor(cluster->actor_key, &pair, &detail);
    if (err != APM_OK)
        return fail(ret_detail, err, detail.text);
    if (sign_pair_has_secret(&pair))
        *ret_key = apm2_key_of_secret(pair.secret);
    else if (!open_agent_key(cluster->genesis, &pair.public_key, ret_key, ret_detail))
        return false;
    sign_pair_wipe(&pair);
    if (key_file_protection(cluster->actor_key) != KEYFILE_PLAIN)
        keep(cluster, *ret_key);
    return true;
}
