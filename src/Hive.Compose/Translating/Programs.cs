using System.Text;

namespace Hive.Compose;

/// <summary>Translates what a container runs: its command, its variables, its hooks and the way it stops.</summary>
internal static class Programs
{
    private const int UsualGraceSeconds = 10;

    public static void Translate(ServiceScope service)
    {
        service.Container = service.Container with
        {
            WorkingDir = service["working_dir"]?.Text ?? "",
            Stdin = service["stdin_open"].IsOn(),
            // The end of the user's input must reach the command.
            StdinOnce = service.IsOneOff && service["stdin_open"].IsOn(),
            Tty = service["tty"].IsOn(),
        };
        AddCommand(service);
        AddVariables(service);
        AddLifecycle(service);
    }

    /// <summary>Keeps the node from replacing <c>$(NAME)</c> and <c>$$</c>.</summary>
    public static string Literal(string text)
    {
        bool wouldChange = text.Contains("$(", StringComparison.Ordinal) || text.Contains("$$", StringComparison.Ordinal);
        return wouldChange ? text.Replace("$", "$$", StringComparison.Ordinal) : text;
    }

    /// <summary>Undoes <see cref="Literal"/>.</summary>
    public static string Plain(string literal) => literal.Replace("$$", "$", StringComparison.Ordinal);

    private static void AddCommand(ServiceScope service)
    {
        string[] entrypoint = [.. service.Source.TextsOf("entrypoint").Select(Literal)];
        string[] arguments = [.. service.Source.TextsOf("command").Select(Literal)];
        if (service["entrypoint"] is { } cleared && entrypoint is [] or [""])
        {
            if (arguments.Length == 0) throw cleared.Mistake("is empty, so the service needs a command");
            (entrypoint, arguments) = (arguments, []);
        }
        if (service["command"] is { Items: [] } empty && entrypoint.Length == 0)
        {
            service.Remarks.Warn(empty, "is empty, but the image's command stays. Name the entrypoint to drop it");
        }
        service.Container = service.Container with { Command = entrypoint, Args = arguments };
    }

    /// <summary>A value from outside the Compose file goes into a Secret, because more users may read a pod.</summary>
    private static void AddVariables(ServiceScope service)
    {
        Element[] variables = [.. service.Source.EntriesOf("environment")
            .Where(variable => !variable.IsNull)
            .OrderBy(variable => variable.Key, StringComparer.Ordinal)];
        OrdinalMap<Bytes> hidden = OrdinalMap.FromPairs(variables
            .Where(variable => variable.IsFromVariable)
            .Select(variable => KeyValuePair.Create(DataKey(variable.Key), (Bytes)Encoding.UTF8.GetBytes(variable.Text))));
        string secret = hidden.IsEmpty ? "" : service.AddVersioned($"{service.Name}-env", new Secret { Data = hidden });

        EnvVar Define(Element variable) => variable.IsFromVariable
            ? new() { Name = variable.Key, ValueFrom = new() { SecretKeyRef = new() { Name = secret, Key = DataKey(variable.Key) } } }
            : new() { Name = variable.Key, Value = Literal(variable.Text) };
        service.Container = service.Container with { Env = [.. variables.Select(Define)] };
    }

    /// <summary>The key of a variable or a file in a Secret.</summary>
    public static string DataKey(string name) =>
        Names.DataKey(name) is null ? name : $"{ComposeNames.Of(name)}-{ComposeNames.Hash(name)}";

    private static void AddLifecycle(ServiceScope service)
    {
        string? signal = service["stop_signal"]?.Text.ToUpperInvariant();
        var lifecycle = new Lifecycle
        {
            PostStart = Hook(service["post_start"]),
            PreStop = Hook(service["pre_stop"]),
            StopSignal = signal is null or ['S', 'I', 'G', ..] ? signal : "SIG" + signal,
        };
        if (lifecycle != new Lifecycle()) service.Container = service.Container with { Lifecycle = lifecycle };
        service.Pod = service.Pod with
        {
            TerminationGracePeriodSeconds = service["stop_grace_period"]?.AsSeconds() ?? UsualGraceSeconds,
            // A stop signal is valid only in a pod that names its operating system.
            Os = signal is null ? null : new() { Name = "linux" },
            // The sandbox's program is then process 1, and reaps orphans.
            ShareProcessNamespace = service["init"].IsOn() && service["pid"] is null ? true : null,
        };
    }

    private static LifecycleHandler? Hook(Element? hooks)
    {
        if (hooks is null or { Items: [] }) return null;
        if (hooks.Items is not [var hook]) throw hooks.Mistake("Hive runs only one hook. Join them with sh -c");
        return new() { Exec = new() { Command = [.. hook.Require("command").Items.Select(word => word.Text)] } };
    }
}
