namespace Hive.Standby;

/// <summary>Keeps the partners in the records in line with the pods.</summary>
internal static class PartnerRules
{
    /// <summary>Returns null if the records stay as they are.</summary>
    public static StandbyRecord[]? Update(VolumeGroup group)
    {
        // Pods come and go during a move or a failure, which must not divide the group.
        bool isCalm = group.Volumes.All(volume => volume.Record.IsSettled && volume.CurrentPrimaryReport is { IsServing: true });
        return isCalm ? group.TryEach(Update) : null;
    }

    /// <summary>True if each record names all other volumes of the group.</summary>
    public static bool AreRecorded(VolumeGroup group)
    {
        string[] names = [.. group.Volumes.Select(volume => volume.Name)];
        return group.Volumes.All(volume => names.Except(volume.Record.Partners).SequenceEqual([volume.Name]));
    }

    /// <summary>True if a record names a partner that is not in the group, as after a deletion. That partner may come back.</summary>
    public static bool LacksPartner(VolumeGroup group)
    {
        IEnumerable<string> partners = group.Volumes.SelectMany(volume => volume.Record.Partners);
        return partners.Except(group.Volumes.Select(volume => volume.Name)).Any();
    }

    private static StandbyRecord? Update(VolumeStanding volume)
    {
        StandbyRecord record = volume.Record;
        if (record.Partners.SequenceEqual(volume.WantedPartners)) return null;

        // The standby has no common moment with a new partner yet.
        bool hasNewPartner = volume.WantedPartners.Except(record.Partners).Any();
        return record.Next() with { Partners = volume.WantedPartners, HasCopy = record.HasCopy && !hasNewPartner };
    }
}
