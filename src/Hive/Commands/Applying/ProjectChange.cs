using Hive.Compose;
using Hive.Objects;

namespace Hive.Commands.Applying;

/// <summary>What an apply wants, and what the namespace had when it was read.</summary>
/// <param name="Orphans">The objects of former services that the apply deletes.</param>
internal sealed record ProjectChange(ComposeInput Input, LiveProject Live, Translation Translation, HiveObject[] Orphans)
{
    /// <summary>The objects that must go before the new ones of their services come.</summary>
    public IEnumerable<HiveObject> Replaced => Translation.Services.SelectMany(Live.Replaced);

    public IEnumerable<HiveObject> Deleted => Replaced.Concat(Orphans);

    /// <summary>Translates the files again, because the input has learned more about the images.</summary>
    public ProjectChange Retranslated() => this with { Translation = Input.Translate() };

    /// <summary>Refuses a change that would overwrite the objects of others, or harm a volume.</summary>
    public void Check()
    {
        Live.CheckOwnership(Translation);
        Live.CheckWriters(Translation, Orphans);
        foreach (ServicePlan service in Translation.Services) Live.CheckMounts(service);
    }
}
