# shellcheck shell=bash
# For tests that need a joint namespace on a development cluster. Files are made in $WORK.

T0_KEYS=("$DIR"/t0/t0-{1,2,3}.pem)

# new_keys NAME...: NAME.pem and NAME.pub, unless they exist.
new_keys() {
    local name
    for name; do
        [[ -f $WORK/$name.pem ]] ||
            must apm2 key new --output "$WORK/$name.pem" --public "$WORK/$name.pub"
    done
}

# joint_file NAMESPACE MEMBER...: writes NAMESPACE.yaml, to which policies can be appended. Each
# member has all rights below its name, and all share the leases below locks/.
joint_file() {
    local space=$1 name
    shift
    new_keys "$@"
    {
        echo "namespace: $space"
        echo "members:"
        for name; do echo "  $name: $name.pub"; done
        echo 'private: [{prefix: "{member}/", rights: ["*/*"]}]'
        echo 'shared: [{prefix: locks/, rights: [lease/*, capability/*, key/rotate]}]'
    } >"$WORK/$space.yaml"
}

# joint_apply NAMESPACE [OPTION...]: puts NAMESPACE.yaml in force.
joint_apply() {
    must apm2 namespace plan "$WORK/$1.yaml" "${@:2}" --approve-with "${T0_KEYS[@]}"
}

# joint_namespace NAMESPACE MEMBER...: creates it with these members. For kernel, the operator
# hands its root over, and later commands need a member's --key.
joint_namespace() {
    local how=(create "$1")
    [[ $1 == kernel ]] && how=(replace-root kernel --keep-delegations)
    must apm2 namespace "${how[@]}" --grantee t0 --approve-with "${T0_KEYS[@]}"
    joint_file "$@"
    joint_apply "$1"
}

# as NAME ARGUMENT...: apm2 on a client that has only genesis and the key NAME.pem.
as() {
    mkdir -p "$WORK/client"
    cp -n "$DIR/genesis.json" "$WORK/client/"
    DIR=$WORK/client/genesis.json APM2_KEY=$WORK/$1.pem apm2 "${@:2}"
}

take() { # NAME RESOURCE
    as "$1" lease issue "$2" --holder "$1" --ttl 1h
}

# rotate NAME: NAME.pem becomes a new key, while NAME.pub stays.
rotate() {
    must as "$1" key rotate --output "$WORK/next.pem"
    mv "$WORK/next.pem" "$WORK/$1.pem"
}

# propose FILE [OPTION...]: the plan for kernel.yaml with all approvals. Needs expect.sh.
propose() {
    expect 0 apm2 namespace plan "$WORK/kernel.yaml" --json --output "$@" \
        --approve-with "${T0_KEYS[@]}"
}

# assert_settled NAME: neither kernel.yaml nor an export would change anything.
assert_settled() {
    local file
    expect 0 as "$1" namespace export
    cp "$WORK/out" "$WORK/exported.yaml"
    for file in kernel exported; do
        expect 0 as "$1" namespace plan "$WORK/$file.yaml" --json
        shows '.changes == [] and .confirmed'
    done
}
