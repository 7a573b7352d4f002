using System.Text.Json;
using FsCheck;
using FsCheck.Fluent;

namespace Hive.Peers;

/// <summary>Generates Compose projects in which a model, a service and an override set the same keys in different forms.</summary>
internal static class ComposeFiles
{
    private static readonly Gen<string> Template = Joined("", Words(
        "a| |$$|$SET|${A}|$B|${NONE}|${EMPTY:-d}|${EMPTY-d}|${NONE:-${A:-x}}|${SET:+y}|${NONE+y}|${SET?e}|}|#| #|=|:|ü|$ |\\n|\\\\"));

    private static readonly Gen<string> Command = Joined("", Words("a|b| | |'c d'|\"e 'f'\"|\\ |\\\"|''|$$X|--g=|\"\\\\\"|'\\'|\n|;|1"));

    private static Gen<string> Variables { get; } = Joined("",
        from name in Words("A=|B=|export A=|B = |SET=|C: |# A=")
        from quote in Words("||'|\"")
        from value in Template
        from end in Words("\n|\n|\r\n| # note\n")
        select name + quote + value + quote + end);

    private static readonly Dictionary<string, Gen<string>> Values = new()
    {
        ["environment"] = Gen.OneOf(
            ListOf(Template.Select(value => Quoted("A=" + value))),
            Words("[SET, B]|{A: , B: 1.0}|{C: no, B: 007}|{A: !reset null}|{}")),
        ["env_file"] = Words("more.env|[.env, more.env]|[more.env, .env]"),
        ["labels"] = Words("[a, b=c]|{a: 1, c: }|{b: ''}"),
        ["command"] = Gen.OneOf(Command.Select(Quoted), Words("[a, b c]|[]|null")),
        ["ports"] = ListOf(Words("80|80:80|'81:80/udp'|127.0.0.1:80:80|0.0.0.0:80:80|80-81:80-81|{target: 80, published: '80'}")),
        ["volumes"] = ListOf(Words("./a:/a|./b:/a:ro|/a|~/c:/c|'/d/e:/d:rw,Z'|relative|{type: bind, source: ./e, target: /c}")),
        ["networks"] = Words("[front]|[front, back]|{front: {aliases: [a_b]}}|{back: , front: {aliases: [c]}}"),
        ["depends_on"] = Words("[db]|{db: {condition: service_healthy}}|{db: {condition: service_started, restart: true}}"),
        ["healthcheck"] = Words("{test: a b}|{test: [CMD, a], interval: 90s}|{timeout: 1.5m, retries: 4}|{disable: true}"),
        ["build"] = Words("./a|{context: ./b, args: [A, X=1]}|{context: ., dockerfile: Other, args: {X: 2}}"),
        ["mem_limit"] = Words("1g|512M|1.5gb|1048576|64k"),
        ["cap_add"] = Words("[KILL]|[CHOWN, KILL]"),
        ["extra_hosts"] = Words("['a:10.0.0.1']|{a: 10.0.0.2, b: '::1'}"),
        ["tmpfs"] = Words("/a|[/a, /b]"),
    };

    public static Gen<string> Projects =>
        from keys in Gen.Elements<string>(Values.Keys).ArrayOf(3)
        from model in Service(keys, Words(""))
        from link in Words("extends: model|<<: *model|image: web")
        from service in Service(keys, Words(""))
        from upper in Service(keys, Words("||||!override|!reset"))
        from variables in Variables.ArrayOf(2)
        select $$"""
            services:
              db: {image: db}
              model: &model {image: model, {{model}}}
              web: { {{link}} , {{service}}}
            networks: {front: , back: }
            --- override.yaml
            services:
              web: {user: ann, {{upper}}}
            --- .env
            {{variables[0]}}--- more.env
            {{variables[1]}}
            """;

    private static Gen<string> Service(string[] keys, Gen<string> tags) =>
        from chosen in Gen.SubListOf(keys.Distinct())
        from fields in Gen.CollectToArray(chosen, key => Field(key, tags))
        select string.Join(", ", fields);

    private static Gen<string> Field(string key, Gen<string> tags) =>
        from tag in tags
        from value in Values[key]
        select $"{key}: {tag} {value}";

    private static string Quoted(string text) => JsonSerializer.Serialize(text);

    private static Gen<string> Words(string choices) => Gen.Elements(choices.Split('|'));

    private static Gen<string> ListOf(Gen<string> item) => Joined(", ", item).Select(items => $"[{items}]");

    private static Gen<string> Joined(string separator, Gen<string> part) =>
        Gen.Choose(1, 4).SelectMany(count => part.ArrayOf(count)).Select(parts => string.Join(separator, parts.Distinct()));
}
