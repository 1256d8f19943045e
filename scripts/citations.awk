# Reads the list of our files, then the documents for their headings, then all files for what they
# refer to. Called by scripts/citations.

function complain(kind, what)
{
    if (mode == "check")
        print FILENAME ":" FNR ": " kind ": " what
    failed = 1
}

# The anchor that a heading gets when a document is shown.
function anchor_of(heading)
{
    heading = tolower(heading)
    gsub(/[^a-z0-9 _-]/, "", heading)
    gsub(/ /, "-", heading)
    return heading
}

function note_heading(heading)
{
    sub(/^#+ +/, "", heading)
    anchors[FILENAME "#" anchor_of(heading)] = 1
    if (FILENAME == specification && heading ~ /^[A-Z]+ ?[0-9]+$/) {
        rules[heading] = 0
        order[++n_rules] = heading
        sub(/ ?[0-9]+$/, "", heading)
        families[heading] = 1
    }
}

# dir/../x without the dots.
function resolved(path,    parts, n, i, out, m)
{
    n = split(path, parts, "/")
    m = 0
    for (i = 1; i <= n; i++) {
        if (parts[i] == "" || parts[i] == ".")
            continue
        if (parts[i] == ".." && m > 0)
            m--
        else
            out[++m] = parts[i]
    }
    path = ""
    for (i = 1; i <= m; i++)
        path = path (i > 1 ? "/" : "") out[i]
    return path
}

function check_link(target,    path, fragment, dir)
{
    if (target ~ /^[a-z]+:/)
        return
    fragment = path = target
    sub(/#.*/, "", path)
    if (!sub(/^[^#]*#/, "", fragment))
        fragment = ""
    dir = FILENAME
    if (!sub(/\/[^\/]*$/, "", dir))
        dir = "."
    path = path == "" ? FILENAME : resolved(dir "/" path)
    if (!(path in known))
        complain("link", "no file " path)
    else if (fragment != "" && !((path "#" fragment) in anchors))
        complain("link", "no heading #" fragment " in " path)
}

function check_links(rest)
{
    while (match(rest, /\]\([^)]+\)/)) {
        check_link(substr(rest, RSTART + 2, RLENGTH - 3))
        rest = substr(rest, RSTART + RLENGTH)
    }
}

function check_rules(rest,    name, family, number)
{
    while (match(rest, /(^|[^A-Za-z0-9_])[A-Z]+ ?(rule )?[0-9]+/)) {
        name = substr(rest, RSTART, RLENGTH)
        rest = substr(rest, RSTART + RLENGTH)
        sub(/^[^A-Z]+/, "", name)
        family = name
        sub(/[^A-Z].*$/, "", family)
        number = name
        sub(/^[^0-9]*/, "", number)
        # I16, I32 and I64 are integers.
        if (!(family in families) || rest ~ /^[A-Za-z0-9_]/ || (family == "I" && number + 0 >= 16))
            continue
        if (name in rules)
            rules[name] += FILENAME !~ /\.(md|patch)$/
        else
            complain("rule", "the protocol has no rule called " name)
    }
}

function is_prose(line)
{
    if (FILENAME ~ /\.md$/)
        return 1
    if (FILENAME ~ /\.(c|h|def)$/)
        return line ~ /^ *\* |\/\* /
    return FILENAME !~ /\.patch$/ && line ~ /^ *(#|--) /
}

# In prose, a name that ends like a source file's is one.
function check_files(rest,    name, base)
{
    if (!is_prose(rest))
        return
    while (match(rest, /[A-Za-z0-9_<>*{}.\/-]+\.(c|h|def|sql|md|awk)([^A-Za-z0-9_(]|$)/)) {
        name = substr(rest, RSTART, RLENGTH)
        rest = substr(rest, RSTART + RLENGTH)
        sub(/[^A-Za-z0-9_]$/, "", name)
        if (name ~ /[<>*{}]|^build\/|^\.md$/ || (name in known))
            continue
        base = name
        sub(/^.*\//, "", base)
        if (!(base in bases))
            complain("file", "no file " name)
        else if (name ~ /\// && !ends_known(name))
            complain("file", "no file " name)
    }
}

# A path may be told from the reader's folder on.
function ends_known(name,    path)
{
    sub(/^(\.\.?\/)+/, "", name)
    for (path in known)
        if (length(path) > length(name) &&
            substr(path, length(path) - length(name)) == "/" name)
            return 1
    return name in known
}

FILENAME == "-" {
    known[$0] = 1
    path = $0
    while (sub(/\/[^\/]*$/, "", path))
        known[path] = 1
    path = $0
    sub(/^.*\//, "", path)
    bases[path] = 1
    next
}

!second {
    if (/^```/)
        is_code = !is_code
    if (/^#/ && !is_code)
        note_heading($0)
    for (rest = $0; match(rest, /<a id="[^"]+">/); rest = substr(rest, RSTART + RLENGTH))
        anchors[FILENAME "#" substr(rest, RSTART + 7, RLENGTH - 9)] = 1
    next
}

FILENAME ~ /\.md$/ { check_links($0) }
!(FILENAME == specification && /^#/) { check_rules($0) }
/PROTOCOL([^._A-Z]|$)/ && !/_PROTOCOL/ { complain("rule", "cite a rule by its name, as in VOTE 4") }
{ check_files($0) }

END {
    if (mode == "--rules") {
        for (i = 1; i <= n_rules; i++)
            printf "%-14s %d\n", order[i], rules[order[i]]
        exit 0
    }
    for (i = 1; i <= n_rules; i++)
        if (rules[order[i]] == 0) {
            print specification ": rule: no code cites " order[i]
            failed = 1
        }
    exit failed
}
