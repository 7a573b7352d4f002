using System.CommandLine;
using Hive.Alerts;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Primitives;
using Hive.Terminal;

namespace Hive.Commands.Alerting;

/// <summary><c>hive alert</c>: receivers, test messages and silences.</summary>
internal static class AlertCommands
{
    public const string Route = "/hive/v1/alerts";

    public static Command Create() => new("alert", "Get a message when something breaks")
    {
        ReceiverCommands.Add(), ReceiverCommands.Remove(), List(), Test(), Silence(), Unsilence(),
    };

    public static AlertOverview OverviewOf(ApiAnswer answer) => LenientJson.Read(answer.Body, AlertAnswerJson.Default.AlertOverview);

    public static int Complain(ApiAnswer answer) => answer.Code == 404
        ? throw new UsageException("the queen that answered is of a release without alerts; upgrade all queens first")
        : CommandContext.Complain(answer, "alerts");

    private static Command List()
    {
        var form = new Option<string>("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };
        var command = new Command("list", "Show receivers, open alerts and silences") { form };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            OutputForm chosen = Output.ParseForm(parsed.GetValue(form) ?? "table");
            ApiAnswer answer = await context.Client.GetAsync(Route, cancellation);
            if (answer is not { Ok: true, Body: { } body }) return Complain(answer);
            if (!Output.TryWrite(chosen, body)) Print(OverviewOf(answer));
            return 0;
        }));
        return command;
    }

    private static Command Test()
    {
        var name = new Argument<string?>("name") { Description = "Only this receiver", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("test", "Have a queen send a test message to each receiver") { name };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            ApiAnswer answer = await context.Client.CreateAsync(PathOf("test", ("receiver", parsed.GetValue(name))), [], cancellation);
            if (!answer.Ok) return Complain(answer);
            ReceiverTests tests = LenientJson.Read(answer.Body, AlertAnswerJson.Default.ReceiverTests);
            foreach (ReceiverState one in tests.Receivers)
            {
                Console.WriteLine(one.Problem is null ? $"{one.Name}: accepted" : $"{one.Name}: FAILED: {one.Problem}");
                if (one.Answer is not null) await Console.Error.WriteLineAsync(TerminalText.Line($"  its answer: {one.Answer}"));
            }
            return tests.Receivers.Any(one => one.Problem is not null) ? CommandContext.Failed : 0;
        }));
        return command;
    }

    private static Command Silence()
    {
        var what = new Argument<string?>("what")
        {
            Description = "TYPE/NAME. Without it, the namespace of -n, or everything",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var length = new Option<string>("--for") { Description = "How long, such as 2h or 3d", Required = true };
        var rule = new Option<string?>("--rule") { Description = "Only troubles of this rule" };
        var reason = new Option<string?>("--reason") { Description = "A note for other administrators" };
        var command = new Command("silence", "Hold back messages for a time") { what, length, CommandContext.Namespace, rule, reason };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            if (new[] { CommandContext.Namespace, rule }.FirstOrDefault(one => parsed.GetValue(one)?.Trim().Length == 0) is { } empty)
            {
                throw new UsageException(
                    $"{empty.Name} is empty, which would silence more than you mean; give it a value, or leave it out");
            }
            (string? space, string subject) = parsed.GetValue(what) is { } word
                ? await SubjectAsync(context, word, context.NamespaceOf(parsed), cancellation)
                : (parsed.GetValue(CommandContext.Namespace), "");
            string path = PathOf("silences", ("for", parsed.GetValue(length)), ("namespace", space), ("object", subject),
                ("rule", parsed.GetValue(rule)), ("reason", parsed.GetValue(reason)));
            ApiAnswer answer = await context.Client.CreateAsync(path, [], cancellation);
            if (answer is not { Ok: true, Body: { } body }) return Complain(answer);
            Silence silence = LenientJson.Read(body, AlertAnswerJson.Default.Silence);
            string end = ShellCommand.Cite($"hive alert unsilence {silence.Id}");
            Console.WriteLine($"silenced until {TimeOf(silence.Until)}: {ScopeOf(silence)}; {end} ends that earlier");
            await new SilenceSpelling(context, cancellation).WarnAsync(space, parsed.GetValue(what), parsed.GetValue(rule));
            return 0;
        }));
        return command;
    }

    private static Command Unsilence()
    {
        var id = new Argument<string>("id") { Description = "Id of the silence" };
        var command = new Command("unsilence", "End a silence") { id };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string ended = parsed.GetRequiredValue(id);
            ApiAnswer answer = await context.Client.DeleteAsync($"{Route}/silences/{Uri.EscapeDataString(ended)}", null, cancellation);
            if (!answer.Ok) return CommandContext.Complain(answer, "silences");
            Console.WriteLine($"silence {ended} ended");
            return 0;
        }));
        return command;
    }

    private static async Task<(string? Namespace, string Subject)> SubjectAsync(
        CommandContext context, string word, string space, CancellationToken cancellation)
    {
        if (word.Split('/') is not [var type, { Length: > 0 } name]) throw new UsageException("name one object, as TYPE/NAME");
        if (Diagnoses.ClusterSubject.Parse(word) is not null) return (null, word);
        ApiResource resource = await context.ResourceAsync(type, cancellation);
        return (resource.Namespaced ? space : null, $"{resource.Kind.ToLowerInvariant()}/{name}");
    }

    private static string PathOf(string part, params (string Name, string? Value)[] query) =>
        $"{Route}/{part}?{string.Join('&', query.Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value ?? "")}"))}";

    private static void Print(AlertOverview overview)
    {
        static void Table(string none, string[] header, string[][] rows)
        {
            if (rows.Length > 0) Output.Columns(Console.Out, header, rows);
            else Console.WriteLine(none);
        }
        Table("No receiver gets alerts; `hive alert add` adds one.", ["RECEIVER", "KIND", "PROBLEM"], [.. overview.Receivers.Select(Row)]);
        Console.WriteLine();
        Table("No alert is open.", ["ALERT", "NAMESPACE", "RULE", "SINCE", "SILENCED", "TOLD"], [.. overview.Alerts.Select(Row)]);
        Console.WriteLine();
        Table("Nothing is silenced.", ["SILENCE", "FOR", "UNTIL", "BY", "REASON"], [.. overview.Silences.Select(Row)]);
    }

    private static string[] Row(ReceiverState receiver) => [receiver.Name, receiver.Kind, receiver.Problem ?? ""];

    private static string[] Row(OpenAlert alert) =>
        [alert.Subject, alert.Namespace, alert.Rule, TimeOf(alert.Since), alert.Silenced ? "true" : "false", string.Join(',', alert.Told)];

    private static string[] Row(Silence silence) => [silence.Id, ScopeOf(silence), TimeOf(silence.Until), silence.User, silence.Reason];

    private static string ScopeOf(Silence silence)
    {
        static string? Part(string before, string value) => value.Length > 0 ? before + value : null;
        return (Part("", silence.Subject) ?? "everything") + Part(" in ", silence.Namespace) + Part(" with the rule ", silence.Rule);
    }

    private static string TimeOf(DateTimeOffset? time) => time is { } known ? MomentText.Show(known) : "";
}
