namespace Hive.EndToEnd.Outages.Suite;

/// <summary>Something that happens to a small cluster. Each class in the folder <c>Situations</c> is one.</summary>
/// <param name="seconds">How long it lasts unless the caller says otherwise.</param>
public abstract class Situation(string name, int seconds, string description)
{
    public static IReadOnlyList<Situation> All { get; } =
    [
        .. typeof(Situation).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(Situation)) && !type.IsAbstract)
            .Select(type => (Situation)Activator.CreateInstance(type)!).OrderBy(situation => situation.Name, StringComparer.Ordinal),
    ];

    public string Name => name;

    public string Description => description;

    public TimeSpan UsualLength => TimeSpan.FromSeconds(seconds);

    public virtual bool NeedsEngine => false;

    /// <summary>False if it may do lasting harm together with another situation.</summary>
    public virtual bool MayBeCombined => true;

    /// <summary>Causes the troubles, and ends them. It gives the cluster no command that repairs anything.</summary>
    public abstract Task RunAsync(Scene scene);
}
