/* A list of OpenSSH public keys, and the replies of an ssh-agent. */
#include <sodium.h>

#include "common/platform/keys/ssh_agent_wire.h"
#include "common/pure/base/ssh_key.h"
#include "tests/fuzz/fuzz.h"

/* Whatever is accepted stands in the input, byte for byte. */
static void run(struct span input)
{
    struct key key = {{1, 2, 3}};
    struct ssh_key_blob blob = ssh_key_blob_of(&key);
    char digits[2 * sizeof(blob)];
    struct sig sig;

    if (ssh_agent_read_list(input, &key) == SSH_AGENT_HAS_KEY)
        MUST(memmem(input.data, input.size, &blob, sizeof(blob)) != nullptr);
    if (ssh_agent_read_signature(input, &sig))
        MUST(memcmp(input.data + input.size - sizeof(sig), &sig, sizeof(sig)) == 0);
    const enum ssh_key_verdict verdict = ssh_key_read(input, &key);
    if (verdict != SSH_KEY_OK) {
        MUST(verdict == SSH_KEY_NONE || ssh_key_flaw(verdict) != nullptr);
        return;
    }
    blob = ssh_key_blob_of(&key);
    (void)sodium_bin2base64(digits, sizeof(digits), blob.bytes, sizeof(blob),
                            sodium_base64_VARIANT_ORIGINAL);
    MUST(memmem(input.data, input.size, digits, strlen(digits)) != nullptr);
}

const struct fuzz_target fuzz_target = {.run = run};
