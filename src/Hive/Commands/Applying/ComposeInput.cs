using Hive.Compose;
using Hive.Configuration;
using Hive.Objects;

namespace Hive.Commands.Applying;

/// <summary>The Compose project of a command. It prints each remark once.</summary>
internal sealed class ComposeInput
{
    private readonly Remarks _remarks = new();
    private readonly HashSet<Remark> _printed = [];

    /// <exception cref="UsageException">The files have a mistake.</exception>
    public ComposeInput(ComposeRequest request, string? givenNamespace)
    {
        Files = request.Files;
        Source = Checked(ComposeProject.Read(request, _remarks));
        Namespace = givenNamespace ?? Label;
        if (Names.Label(Namespace) is { } problem) throw new UsageException($"\"{Namespace}\" cannot be a namespace: {problem}");
    }

    public ComposeProject Source { get; }

    public string Namespace { get; }

    public IProjectFiles Files { get; }

    public KnownImages Images { get; set; } = new();

    public KnownSecrets Secrets { get; set; } = KnownSecrets.None;

    /// <summary>The names of the project's Jobs that have not failed.</summary>
    public IReadOnlyCollection<string> PresentJobs { get; set; } = [];

    /// <summary>The services that a one-off command finds in the cluster, and leaves as they are.</summary>
    public HashSet<string> Running { get; } = [];

    /// <summary>The value of the project's label on its objects.</summary>
    public string Label => ComposeNames.Of(Source.Name);

    /// <exception cref="UsageException">A remark stops the project.</exception>
    public Translation Translate() => Source.OneOff is { } oneOff ? TranslateAll().OnlyFor(oneOff.Name, Running) : TranslateAll();

    /// <summary>Also has the services that a one-off command does not start.</summary>
    public Translation TranslateAll() => Checked(Translator.Translate(Source, Namespace, Images, Secrets, PresentJobs, _remarks));

    private T Checked<T>(T? result) where T : class
    {
        foreach (Remark remark in _remarks.InOrder.Where(one => !one.Stops))
        {
            if (_printed.Add(remark)) Console.Error.WriteLine($"Warning: {LineOf(remark)}");
        }
        return result ?? throw new UsageException(string.Join('\n', _remarks.InOrder.Where(one => one.Stops).Select(LineOf)));
    }

    private static string LineOf(Remark remark)
    {
        string near = Path.GetRelativePath(".", remark.Place.File);
        string file = near.StartsWith("..", StringComparison.Ordinal) ? remark.Place.File : near;
        return TerminalText.Line($"{file}: line {remark.Place.Line}: {remark.Text}");
    }
}
